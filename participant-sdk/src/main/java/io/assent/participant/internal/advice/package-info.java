/** Internal: the AOP advice for {@code @DistributedTransactional} and what it shares with {@code @Branch}. */
@NullMarked
package io.assent.participant.internal.advice;

import org.jspecify.annotations.NullMarked;
