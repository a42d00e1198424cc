/**
 * The leader-side state machine contract, and the events, phases and transition logic that all commit protocols share.
 *
 * <p>A {@link CoordinatorRole} is the immutable state of one transaction at its leader. The packages {@code twophase},
 * {@code threephase} and {@code paxoscommit} implement it. A role uses no clock, threads or I/O, so the server and the
 * simulator run the same code. Both drive it in this way:
 *
 * <ol>
 *   <li>Pass a {@link CoordinatorEvent} to {@link CoordinatorRole#on}. An event is, for example, a client's request, a
 *       participant's reply or an expired {@link Timer}.
 *   <li>Replace the role with the next one from the returned {@link Step}.
 *   <li>Append the step's records to the log, and send its messages and requests. Their results return as further
 *       events.
 * </ol>
 *
 * <p>A role never assumes that a record took effect. Another leader may own the transaction by then, so the role waits
 * for the result of applying the record (G5). The caller may report an outcome only once
 * {@link CoordinatorRole#outcome} returns it (L6).
 *
 * <p>Messages are derived from the state by {@link CoordinatorRole#pendingMessages}. A first send, a retry and the
 * resend of a new leader therefore share one code path.
 *
 * <p>The protocols differ in how they reach a decision, and share the logic before and after it. {@link Participation}
 * builds the member list, {@link BranchCompletion} processes acknowledgements and heuristic outcomes, and
 * {@link Forgetting} determines when finished transactions may be forgotten.
 */
@NullMarked
package io.assent.protocol.coordinator;

import org.jspecify.annotations.NullMarked;
