package io.assent.protocol.participant;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import java.util.List;

/** An effect that the branch's state machine returns for its caller, the owner of the resource, to execute. */
public sealed interface BranchAction {

    /**
     * An action whose completion must be reported with exactly one event. If the process crashes first, the branch
     * restarts from {@link ParticipantBranch#unknown}.
     */
    sealed interface Reporting extends BranchAction {}

    /**
     * Sets up the branch for a unit of work. Completion is reported with {@link BranchEvent.WorkBegan} or
     * {@link BranchEvent.WorkNotBegun}.
     *
     * @param open whether to acquire a connection and start the branch on it; false if the branch is already started
     * @param insertRow whether to insert the branch row (F2) within the branch, waiting at most 1 s for its key
     */
    record BeginWork(boolean open, boolean insertRow) implements Reporting {}

    /**
     * Ends and prepares the branch. The connection is kept until the decision on database engines that require it
     * (rule P8). Completion is reported with {@link BranchEvent.PrepareEnded}.
     */
    record EndAndPrepare() implements Reporting {}

    /** Commits the prepared branch. Completion is reported with {@link BranchEvent.CommitEnded}. */
    record CommitPrepared() implements Reporting {}

    /**
     * Ends the live branch and commits it in one phase, together with its branch row. Completion is reported with
     * {@link BranchEvent.CommitEnded}.
     */
    record CommitOnePhase() implements Reporting {}

    /**
     * Ends and rolls back the branch on the connection that this instance holds for it, if any, and releases the
     * connection. Completion is reported with {@link BranchEvent.RollbackEnded}.
     *
     * <p>This action never rolls back by id, because another instance may have voted YES for the same branch.
     */
    record RollBackLive() implements Reporting {}

    /**
     * Performs {@link RollBackLive}, and then rolls back the prepared branch by its id if one exists. Completion is
     * reported with {@link BranchEvent.RollbackEnded}.
     */
    record RollBack() implements Reporting {}

    /**
     * Inserts the tombstone (F3) in a separate local transaction, waiting at most 1 s for its key. The tombstone must
     * be durable before completion is reported with {@link BranchEvent.TombstoneEnded}.
     *
     * <p>If the transaction is at or below a horizon that any instance of the participant has stored, nothing is
     * written and the result is UNKNOWN, because the branch row may already have been deleted.
     */
    record WriteTombstone() implements Reporting {}

    /**
     * Persists the commit decision (F4) in a separate local transaction. The row must be durable before completion is
     * reported with {@link BranchEvent.KnownWritten}.
     *
     * <p>An existing row is not an error. If it has no members, the given members are added.
     *
     * @param members the members of the decision to store with it, or an empty list if they are unknown
     */
    record WriteKnown(List<Member> members) implements Reporting {
        public WriteKnown {
            members = List.copyOf(members);
        }
    }

    /**
     * Reads the branch's durable state in the order that {@link Facts} specifies. Completion is reported with
     * {@link BranchEvent.FactsRead}.
     *
     * @param again whether an earlier read was inconclusive, in which case the caller should first pause for 100 ms
     */
    record ReadFacts(boolean again) implements Reporting {}

    /** Allows the unit of work to run. The branch then waits for {@link BranchEvent.UnitEnded}. */
    record GrantWork() implements BranchAction {}

    /** Rejects the unit of work. No part of it has been executed. */
    record RefuseWork(Refusal reason) implements BranchAction {}

    /**
     * Cancels the statement that is running in the current unit of work, so that it ends soon and can be rolled back.
     */
    record CancelUnit() implements BranchAction {}

    /**
     * Closes the connection of the running unit of work, so that nothing that its thread does later has an effect (rule
     * P15). The unit has thereby ended, and {@link BranchEvent.UnitEnded} must not be reported for it.
     */
    record DisconnectUnit() implements BranchAction {}

    /** Returns the vote requested by {@link BranchEvent.VoteRequested}, to be sent in the business call's response. */
    record ReportVote(Vote vote) implements BranchAction {}

    /** Sends a reply to the sender of the message. If the reply cannot be delivered, the sender retries the message. */
    record Reply(io.assent.protocol.message.Reply reply) implements BranchAction {}

    /**
     * Sends each peer an INQUIRE on behalf of this branch, provided that peer queries are enabled. Replies arrive as
     * {@link BranchEvent.PeerReplied} events, and the branch does not wait for them.
     *
     * @param term the term in which the member list was received; replies count only while no later term is known
     */
    record QueryPeers(List<Member> peers, long term) implements BranchAction {
        public QueryPeers {
            peers = List.copyOf(peers);
        }
    }

    /** Counts the notice, and raises an alert if {@link Notice#isAlert} is true. */
    record ReportNotice(Notice notice) implements BranchAction {}
}
