/** Internal: the integration of branches with Hibernate. It is loaded only if Hibernate is present. */
@NullMarked
package io.assent.participant.internal.xa.jpa;

import org.jspecify.annotations.NullMarked;
