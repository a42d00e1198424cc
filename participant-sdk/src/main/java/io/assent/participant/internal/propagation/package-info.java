/**
 * Internal: the caller's side of a call between services, for every transport. This package adds the current transaction
 * or saga to the application's requests, and records what their responses report. The application must never commit work
 * whose result it has not seen, or miss work that it has seen succeed.
 *
 * <p>The called side is in the packages {@code transaction} and {@code saga}. {@link UnsentContexts} handles the calls
 * that belong to neither. The package {@code thread} carries both contexts through circuit breakers.
 *
 * <h2>A call</h2>
 *
 * <p>Each transport has a subpackage with adapters that contain no rules. A request takes these steps:
 *
 * <ol>
 *   <li>The adapter captures the {@code Caller}, which holds the transaction and the saga of the calling code.
 *   <li>{@link Propagator} chooses a {@code TransactionCall}, a {@code SagaRequest}, or a plain {@code OutgoingCall} for
 *       a request that takes part in nothing.
 *   <li>The call adds its headers, and the adapter sends the request.
 *   <li>The adapter reports the response or the failure, and later a body that breaks off. A transaction collects
 *       branches in its {@code ContextState}, and a saga collects receipts and doubts in its {@code SagaWork}.
 *   <li>If an instance has turned the request away without executing it, the call asks the adapter to send it again.
 *       {@code Resend} has the rules for that.
 * </ol>
 *
 * <p>A call reports a problem to its context instead of throwing it, because the application could catch an exception
 * and commit.
 *
 * <h2>Headers in transit</h2>
 *
 * <p>Gateways, caches and applications drop, copy and replay headers. A response therefore names its transaction or
 * saga, and a called service registers its work at the coordinators, which reject a commit that omits it (L9).
 * A service that has not received the request's headers registers nothing, which only {@code WritingPaths} reveals.
 */
@NullMarked
package io.assent.participant.internal.propagation;

import org.jspecify.annotations.NullMarked;
