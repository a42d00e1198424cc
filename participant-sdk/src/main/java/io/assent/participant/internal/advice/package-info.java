/** Internal: the support for Spring AOP that the SDK's annotations share. */
@NullMarked
package io.assent.participant.internal.advice;

import org.jspecify.annotations.NullMarked;
