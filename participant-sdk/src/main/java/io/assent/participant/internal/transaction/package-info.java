/** Internal: the advice for {@code @DistributedTransactional}, and the transaction of an incoming request. */
@NullMarked
package io.assent.participant.internal.transaction;

import org.jspecify.annotations.NullMarked;
