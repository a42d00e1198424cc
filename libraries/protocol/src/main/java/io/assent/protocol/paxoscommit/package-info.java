/**
 * Paxos Commit (Gray and Lamport, TODS 2006): the state machines of the acceptors and of the proposing leader.
 *
 * <p>Each participant's vote is decided by its own Paxos instance, and one more instance, the registrar's, decides the
 * list of participants. The transaction commits if that list is chosen, and PREPARED is chosen for every participant in
 * it. The acceptors thus decide the outcome, and the group's log only records it (Q7).
 *
 * <h2>Deciding</h2>
 *
 * <p>Normally, the votes reach each {@link Acceptor} at ballot 0, and {@link PaxosCommitCoordinator} counts the
 * acceptances in a {@link Tally}. A value is chosen once a majority has accepted it in the same {@link Ballot}.
 *
 * <p>A leader cannot simply abort, because the acceptors may already have chosen commit. To abort or to recover a
 * transaction, it runs a higher ballot, which is an {@code Attempt}. {@link Recovery} derives the proposal from the
 * values that the acceptors have accepted, so the attempt may end in a commit. Only chosen values prove an outcome, and
 * missing votes prove nothing (Q8).
 *
 * <h2>Forgetting</h2>
 *
 * <p>Acceptors may hold votes for a transaction that is in no log. Before a leader advances the horizon or the floor,
 * {@link ForgetFence} therefore seals the acceptors against further votes in that range, and the transactions that they
 * report must be recovered. {@link Settlement} advances the floor, so that acceptors can drop transactions long before
 * the horizon passes them.
 *
 * <h2>Durability</h2>
 *
 * <p>No class here performs I/O. The caller of an acceptor must persist each {@link AcceptorRecord} before it sends the
 * reply.
 */
@NullMarked
package io.assent.protocol.paxoscommit;

import org.jspecify.annotations.NullMarked;
