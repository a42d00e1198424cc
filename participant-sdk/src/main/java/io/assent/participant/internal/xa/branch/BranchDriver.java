package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.Notice;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.annotation.Isolation;

/**
 * Runs the state machine of one {@link LiveBranch}. The pure {@link ParticipantBranch} makes the protocol's decisions,
 * and returns them as actions. This class holds the current state and executes those actions. Most of them run on the
 * resource, which is the database.
 *
 * <p>Any thread may call {@link #state()}, {@link #canCommit} and {@link #expectCommit}. The other methods need the branch's lock.
 */
final class BranchDriver {

    /** The live branch, which knows the threads that use it. */
    interface Owner {

        /** Requests cancellation of the running unit of work, if there is one. */
        void cancelUnit();

        /** Ends the running unit of work by closing its connection. */
        void disconnectUnit();

        boolean isReadByOtherThread();

        /** Acquires the branch's lock and processes an event that arrives asynchronously, such as a peer's reply. */
        void dispatch(BranchEvent event);
    }

    private final TransactionId transaction;
    private final ResourceOperations operations;
    private final BranchTimers timers;
    private final EndedUnits endedUnits;
    private final BranchCollaborators collaborators;
    private final Owner owner;

    /** Volatile, so that a reader does not wait for the lock, which is held during calls to the resource. */
    private volatile ParticipantBranch state;

    private volatile boolean expectsCommit;

    /** The isolation level that the latest unit has requested, with which the branch is opened. */
    private Isolation isolation = Isolation.DEFAULT;

    BranchDriver(
            ParticipantBranch state,
            ResourceOperations operations,
            BranchTimers timers,
            EndedUnits endedUnits,
            BranchCollaborators collaborators,
            Owner owner) {
        this.transaction = state.transaction();
        this.state = state;
        this.operations = operations;
        this.timers = timers;
        this.endedUnits = endedUnits;
        this.collaborators = collaborators;
        this.owner = owner;
    }

    ParticipantBranch state() {
        return state;
    }

    /** Returns false once the branch must roll back, which the state machine marks by recording an explanation. */
    boolean canCommit() {
        return state.explanation() == null;
    }

    /** Records that the initiator was told that this branch commits, so that a rollback is a contradiction. */
    void expectCommit() {
        expectsCommit = true;
    }

    void setIsolation(Isolation isolation) {
        this.isolation = isolation;
    }

    /**
     * Processes an event to completion.
     *
     * @return the state machine's response, which is a reply, a vote or a rejection of work; or null if there is none
     */
    @Nullable
    BranchAction process(BranchEvent event) {
        ParticipantBranch before = state;
        BranchAction response = runStateMachine(event);
        timers.stateChanged(before, state);
        collaborators.recentAborts().record(state, response);
        if (expectsCommit && isAborted(state) && !isAborted(before)) {
            collaborators.notices().record(transaction, Notice.ABORT_AFTER_REPORTED_COMMIT);
        }
        return response;
    }

    private static boolean isAborted(ParticipantBranch branch) {
        return branch.condition() instanceof BranchCondition.Aborted;
    }

    /**
     * Executes the actions that follow from an event, and returns the response among them. A step can end with one
     * action on the resource, such as a prepare, whose result is the event of the next step.
     */
    private @Nullable BranchAction runStateMachine(BranchEvent first) {
        BranchAction response = null;
        BranchEvent next = first;
        while (next != null) {
            List<BranchAction> actions = advanceState(next);
            next = null;
            for (BranchAction action : actions) {
                switch (action) {
                    case BranchAction.Reporting onResource -> next = execute(onResource);
                    case BranchAction.RefuseWork rejection -> response = rejection;
                    case BranchAction.ReportVote vote -> response = vote;
                    case BranchAction.Reply reply -> response = reply;
                    case BranchAction.GrantWork grant -> {} // The unit begins unless it is rejected.
                    case BranchAction.CancelUnit cancel -> owner.cancelUnit();
                    case BranchAction.DisconnectUnit disconnect -> owner.disconnectUnit();
                    case BranchAction.QueryPeers inquiry -> inquire(inquiry);
                    case BranchAction.ReportNotice report ->
                        collaborators.notices().record(transaction, report.notice());
                }
            }
        }
        return response;
    }

    /** Takes one step of the state machine, and returns the actions to execute. */
    private List<BranchAction> advanceState(BranchEvent event) {
        // A READ_ONLY vote leaves no trace in the resource, so readOnlyVotes answers a repeated PREPARE from memory.
        // It passes all other events to the state machine.
        BranchStep step = collaborators.readOnlyVotes().on(state, event, ParticipantBranch::on);
        BranchLog.record(state, event, step);
        state = step.next();
        if (state.isInDoubt()) {
            endedUnits.branchIsInDoubt();
        }
        return step.actions();
    }

    private BranchEvent execute(BranchAction.Reporting action) {
        if (!canCommit() && owner.isReadByOtherThread()) {
            // A rollback releases the connection, from which that thread may still fetch the rows of an open result.
            operations.resource().preventReuse();
        }
        Supplier<BranchEvent> operation = () -> action instanceof BranchAction.CommitPrepared
                ? commit(action)
                : operations.execute(action, isolation, timers.deadline());
        // An interrupt may prevent new work, but must not break off a prepare, commit or rollback.
        return action instanceof BranchAction.BeginWork ? operation.get() : Interrupts.postponed(operation);
    }

    /**
     * Commits the prepared branch, and records a late commit (P17). A resolver may learn of a client's branch only from
     * the COMMIT, so the time in doubt does not show every stall.
     */
    private BranchEvent commit(BranchAction.Reporting action) {
        StallDetector stalls = collaborators.stalls();
        boolean late = LateCommitReporter.isLate(state, timers.timeInDoubt()) || stalls.mayHaveDelayedMessages();
        if (late) {
            collaborators.ledger().addLateCommit(transaction);
        }
        BranchEvent result = operations.execute(action, isolation, timers.deadline());
        if (!late && stalls.mayHaveDelayedMessages()) {
            collaborators.ledger().addLateCommit(transaction); // The process has stalled since the first check.
        }
        return result;
    }

    /** Sends inquiries to peers. Their replies arrive later as events. */
    private void inquire(BranchAction.QueryPeers inquiry) {
        long term = inquiry.term();
        for (Member peer : inquiry.peers()) {
            Message.Inquire message =
                    new Message.Inquire(transaction, peer.participant(), term, /* fence= */ false, state.participant());
            collaborators
                    .peers()
                    .inquire(peer, message, reply -> owner.dispatch(new BranchEvent.PeerReplied(term, reply)));
        }
    }
}
