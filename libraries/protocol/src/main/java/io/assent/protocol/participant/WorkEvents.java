package io.assent.protocol.participant;

import io.assent.protocol.Vote;
import io.assent.protocol.participant.BranchCondition.Aborted;
import io.assent.protocol.participant.BranchCondition.Committed;
import io.assent.protocol.participant.BranchCondition.PreCommitted;
import io.assent.protocol.participant.BranchCondition.Prepared;
import io.assent.protocol.participant.BranchCondition.Unknown;
import io.assent.protocol.participant.BranchCondition.Working;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.PendingOperation.LocalAbort;
import io.assent.protocol.participant.PendingOperation.Stage;
import io.assent.protocol.participant.PendingOperation.VoteRequest;
import io.assent.protocol.participant.PendingOperation.WorkRequest;

/** Handles requests from application code to run work in a branch, to vote early, or to abandon the branch. */
final class WorkEvents {

    private final ParticipantBranch branch;

    WorkEvents(ParticipantBranch branch) {
        this.branch = branch;
    }

    BranchStep onWorkRequested(BranchEvent.WorkRequested request) {
        PendingOperation pending = branch.operation();
        if (pending != null) {
            return reject(pending.stage() == Stage.PREPARING ? Refusal.BRANCH_PREPARED : Refusal.TRANSACTION_OVER);
        }
        if (branch.overdue() || branch.belowHorizon()) {
            return reject(Refusal.TRANSACTION_OVER);
        }
        return switch (branch.condition()) {
            case Unknown c when c.work() != null -> reject(Refusal.TRANSACTION_OVER);
            case Unknown c -> request.token() != null ? reject(Refusal.BRANCH_LOST) : beginWork(true, request);
            case Working c -> continueWork(c.work(), request);
            case Prepared c -> reject(Refusal.BRANCH_PREPARED);
            case PreCommitted c -> reject(Refusal.BRANCH_PREPARED);
            case Committed c -> reject(Refusal.TRANSACTION_OVER);
            case Aborted c -> reject(Refusal.TRANSACTION_OVER);
        };
    }

    private BranchStep continueWork(Work work, BranchEvent.WorkRequested request) {
        if (work.running()) {
            throw new IllegalStateException("A unit of work is still running in " + branch);
        }
        if (request.token() != null && !request.token().equals(work.token())) {
            return reject(Refusal.BRANCH_LOST);
        }
        return isWriting(request) && !work.writing()
                ? beginWork(false, request)
                : grant(branch, work.withUnitStarted(request.newCall(), work.writing()));
    }

    private BranchStep beginWork(boolean open, BranchEvent.WorkRequested request) {
        boolean writing = isWriting(request);
        PendingOperation operation = PendingOperation.of(new WorkRequest(request.newCall(), writing));
        return branch.begin(operation.at(Stage.OPENING), new BranchAction.BeginWork(open, writing));
    }

    /**
     * Returns whether to treat the unit as writing. A read-only declaration is honoured only if the protocol allows
     * READ_ONLY votes (rule P3).
     */
    private boolean isWriting(BranchEvent.WorkRequested request) {
        return request.writing() || !branch.protocol().allowsShortcuts();
    }

    BranchStep onWorkBegan(BranchEvent.WorkBegan report, PendingOperation operation) {
        WorkRequest request = (WorkRequest) operation.cause();
        Work open = branch.work();
        Work work = open != null ? open : new Work(report.token(), report.calls(), false, false);
        return grant(
                open != null ? branch : branch.withoutReason(),
                work.withUnitStarted(request.newCall(), request.writing()));
    }

    private static BranchStep grant(ParticipantBranch branch, Work work) {
        return branch.with(new Working(work), null).emit(new BranchAction.GrantWork());
    }

    /** Rejects a unit of work that could not begin. An open branch is rolled back, since its work is now incomplete. */
    BranchStep onWorkNotBegun(Obstacle obstacle) {
        BranchAction rejection = new BranchAction.RefuseWork(
                switch (obstacle) {
                    case TOMBSTONE, COMMITTED, FORGOTTEN -> Refusal.TRANSACTION_OVER;
                    case KEY_HELD -> Refusal.BRANCH_ELSEWHERE;
                    case FAILED -> Refusal.UNAVAILABLE;
                });
        if (branch.holdsLiveWork()) {
            return branch.abandon(PendingOperation.of(new LocalAbort()), AbortTexts.WORK_NOT_CONTINUED)
                    .precededBy(rejection);
        }
        ParticipantBranch updated = obstacle == Obstacle.FORGOTTEN ? branch.markBelowHorizon() : branch;
        BranchCondition found = switch (obstacle) {
            case TOMBSTONE -> new Aborted();
            // Under THREE_PHASE, leave the state unknown so that the persisted members are read when they are needed.
            case COMMITTED -> branch.protocol().preCommits() ? new Unknown(null) : new Committed();
            case KEY_HELD, FORGOTTEN, FAILED -> new Unknown(null);
        };
        return updated.with(found, null).emit(rejection);
    }

    BranchStep onVoteRequested() {
        PendingOperation operation = PendingOperation.of(new VoteRequest());
        if (branch.operation() != null) {
            return reportVote(Vote.NO);
        }
        return switch (branch.condition()) {
            case Working c ->
                c.work().running()
                        ? branch.abandon(operation, AbortTexts.CALL_STILL_RUNNING)
                        : branch.prepare(operation);
            case Prepared c -> reportVote(c.unverified() ? Vote.NO : Vote.YES);
            case PreCommitted c -> reportVote(Vote.YES);
            default -> reportVote(Vote.NO);
        };
    }

    private BranchStep reportVote(Vote vote) {
        return branch.emit(new BranchAction.ReportVote(vote));
    }

    BranchStep onWorkAbandoned(BranchEvent.AbandonReason reason) {
        PendingOperation pending = branch.operation();
        if (!(branch.condition() instanceof Working) || (pending != null && pending.stage() != Stage.AWAITING_WORK)) {
            return branch.emit();
        }
        String text = switch (reason) {
            case SHUTDOWN -> AbortTexts.SHUTTING_DOWN;
            case TRANSACTION_ENDED -> AbortTexts.COORDINATOR_ABORTED;
        };
        return branch.abandon(pending != null ? pending : PendingOperation.of(new LocalAbort()), text);
    }

    private BranchStep reject(Refusal reason) {
        return branch.emit(new BranchAction.RefuseWork(reason));
    }
}
