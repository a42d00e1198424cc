/**
 * Internal: the called side of a transaction, for every transport. {@link TransactionReceiver} admits a call, {@code
 * Enlistment} registers its branches with the coordinators, and {@link BranchReport} lists them in the response.
 */
@NullMarked
package io.assent.participant.internal.transaction;

import org.jspecify.annotations.NullMarked;
