/**
 * The participant's state machine: a pure function that defines how one branch reacts to work, protocol messages,
 * outcomes and restarts.
 *
 * <p>A {@link ParticipantBranch} is the immutable state of one branch on one instance of a service. It performs no I/O.
 * The owner of the resource, such as the SDK, drives it in this way:
 *
 * <ol>
 *   <li>Pass a {@link BranchEvent} to {@link ParticipantBranch#on}, and keep the next state from the returned
 *       {@link BranchStep}.
 *   <li>Execute each {@link BranchAction} of the step, such as preparing the resource or replying to a message.
 *   <li>Report the result of each operation on the resource as a further event, before passing the next message or
 *       request.
 * </ol>
 *
 * <p>{@code ParticipantRole} dispatches the events. {@code MessageTable} handles protocol messages, with one method for
 * each row of table 1.7 of the rules, and {@code WorkEvents} handles the requests of application code.
 *
 * <h2>Durable state</h2>
 *
 * <p>A restart loses the state in memory, and several instances may share one database. A branch whose state is
 * uncertain therefore reads its {@link Facts} from the resource before it handles a message.
 *
 * <p>A prepared branch never decides on its own, and waits until it learns the outcome. An abort leaves a tombstone in
 * the resource, so that a late PREPARE or late work fails instead of reviving the branch.
 */
@NullMarked
package io.assent.protocol.participant;

import org.jspecify.annotations.NullMarked;
