/** Internal: the integration of branches with MyBatis. It is loaded only if MyBatis is present. */
@NullMarked
package io.assent.participant.internal.xa.mybatis;

import org.jspecify.annotations.NullMarked;
