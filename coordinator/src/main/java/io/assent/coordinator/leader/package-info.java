/**
 * The leader runtime. One event loop per group drives the protocol roles, appends their records to the replicated log
 * and sends their messages. No outcome is reported ahead of the log or, for Paxos Commit, the acceptors.
 *
 * <p>The rules of the commit protocols are pure state machines in {@code io.assent.protocol}. This package supplies
 * their time, threads and I/O. The REST layer calls it through {@link Group}. It reaches Raft and the participants only
 * through {@link Log} and {@link Delivery}, which the packages {@code raft} and {@code delivery} implement.
 *
 * <h2>The event loop</h2>
 *
 * <p>{@link GroupRuntime} runs one thread for each group, and no other thread modifies a transaction. An event takes
 * these steps:
 *
 * <ol>
 *   <li>Another thread posts a {@code Request} of a client, or a {@code Notification} such as a participant's reply, to
 *       the {@code Mailbox}.
 *   <li>{@code Leader} finds the transaction in its {@code TransactionTable}.
 *   <li>The transaction's role computes a step, which {@code TransactionDriver} executes.
 *   <li>{@code AppendPipeline} collects the step's records into log entries, and {@code Outbox} collects its messages
 *       by endpoint.
 *   <li>The applied records and the replies return as notifications. When the transaction reaches the phase that a
 *       client awaits, {@code ResponseWaiters} completes the request with a {@link LeaderResponse}.
 * </ol>
 *
 * <p>Code on the event loop must not block, because every transaction of the group would wait. Reads bypass the loop:
 * {@code GroupReader} serves them on the caller's thread.
 *
 * <h2>Terms</h2>
 *
 * <p>A {@code Leader} and its table exist for one Raft term. The next leader knows only the replicated state, so it
 * continues the transactions that are in the log, and the others abort (U1). Paxos Commit is the exception, because its
 * acceptors may hold votes that are in no log. {@code Handover} avoids the aborts when leadership changes on purpose.
 */
@NullMarked
package io.assent.coordinator.leader;

import org.jspecify.annotations.NullMarked;
