/**
 * Internal: the client of the coordinators' REST API. It hides that the coordinators are a cluster: a caller states an
 * operation and a deadline, and this package finds the leader and retries through elections and restarts. Every request
 * must therefore be safe to send twice.
 *
 * <p>{@link RestCoordinatorClient} is the entry for transactions. {@link TextRequests} is the entry for sagas, whose LRA
 * routes respond with plain text. Both share their connections and the known nodes. This package receives no requests.
 *
 * <h2>A request</h2>
 *
 * <ol>
 *   <li>{@code RestCoordinatorClient} states the request as a function of a node's URL. A new operation starts there.
 *       Commits and aborts have rules of their own, in {@code OutcomeRequests}.
 *   <li>{@code RequestRouter} passes the function to {@code CoordinatorRetry}, which tries each node in turn and backs
 *       off between rounds. {@code CoordinatorDirectory} supplies the nodes, with the last known leader first.
 *   <li>{@code CoordinatorHttp} sends the request to one node, once. A follower forwards it to the leader.
 *   <li>The router records the leader that the response names. {@code NodeDiscovery} refreshes the list of nodes.
 * </ol>
 *
 * <h2>Failures</h2>
 *
 * <p>A {@code NoResponseException} means that a retry may succeed. When the time is up, the caller receives an {@code
 * OutcomeUnknownException} for a commit or an abort, and otherwise a {@code CoordinatorUnavailableException}. A {@code
 * CoordinatorRefusedException} is final. {@code OutcomeRequests} translates one that states the outcome of a transaction.
 *
 * <p>A lost host refuses nothing, so a request to it would wait for its timeout. {@code NodeWatch} detects that case
 * from the other nodes' views of the cluster. {@code NodeConnections} then closes the node's connections, and their
 * requests are retried like any others without a response.
 *
 * <h2>Saving requests</h2>
 *
 * <p>Each of these optimizations falls back to ordinary requests if a coordinator does not support it:
 *
 * <ul>
 *   <li><i>Batches.</i> Under load, {@code BatchSender} combines the begin, enlist, commit and abort requests of several
 *       threads. It has a {@code BatchChannel} for each node, in which {@code BatchCollector} forms a batch and {@code
 *       BatchReader} passes each line of the response to its thread.
 *   <li><i>Leases.</i> Under load, {@code IdLeases} begins transactions in advance, so that a begin needs no request.
 *   <li><i>Inline commits.</i> A local branch, which is a branch of this service, receives COMMIT inside the response to
 *       the commit request instead of at its endpoint (rule L11). {@link LocalParticipants} commits it, and {@code
 *       PendingAcknowledgements} keeps the acknowledgement for the next batch.
 * </ul>
 */
@NullMarked
package io.assent.participant.internal.http.coordinator;

import org.jspecify.annotations.NullMarked;
