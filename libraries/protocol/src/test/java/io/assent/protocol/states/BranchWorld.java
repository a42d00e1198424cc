package io.assent.protocol.states;

import io.assent.protocol.Outcome;
import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The explored state of one branch and its environment.
 *
 * @param branch the state in the participant instance's memory
 * @param busy the action in progress, or null
 * @param resource the state of the database
 * @param verdict the coordinators' decision
 */
record BranchWorld(
        ParticipantBranch branch, BranchAction.@Nullable Reporting busy, DatabaseState resource, Verdict verdict) {

    /** The coordinators' decision. A branch receives only messages that are consistent with it. */
    enum Verdict {
        /** Undecided. */
        OPEN,
        COMMIT,
        ABORT,
        /** The branch decides the outcome (COMMIT_ONE_PHASE). */
        DELEGATED
    }

    static final String WHY = "why";

    BranchWorld after(BranchStep step) {
        BranchAction.Reporting last = null;
        for (BranchAction action : step.actions()) {
            last = action instanceof BranchAction.Reporting reporting ? reporting : last;
        }
        return new BranchWorld(normalize(step.next()), last == null ? busy : last, resource, verdict);
    }

    BranchWorld idle(DatabaseState now) {
        return new BranchWorld(branch, null, now, verdict);
    }

    BranchWorld with(DatabaseState now) {
        return new BranchWorld(branch, busy, now, verdict);
    }

    BranchWorld decided(Verdict now) {
        return new BranchWorld(branch, busy, resource, now);
    }

    /** Returns whether a commit decision is possible, which requires that the branch has prepared. */
    boolean mayCommit() {
        return verdict == Verdict.COMMIT || (verdict == Verdict.OPEN && (resource.prepared() || resource.row()));
    }

    boolean mayAbort() {
        return verdict == Verdict.ABORT || (verdict == Verdict.OPEN && !resource.row());
    }

    /** Returns the decisions that are possible now. */
    Stream<Verdict> decisions() {
        return Stream.of(Verdict.COMMIT, Verdict.ABORT).filter(now -> now == Verdict.COMMIT ? mayCommit() : mayAbort());
    }

    /** Returns the decision that a message implies, or null if the message is impossible in this state. */
    @Nullable
    Verdict verdictOf(Message message) {
        return switch (message) {
            case Message.Prepare m -> verdict;
            case Message.PreCommit m -> mayCommit() ? Verdict.COMMIT : null;
            case Message.Commit m -> names(m) ? mayCommit() ? Verdict.COMMIT : null : mayAbort() ? Verdict.ABORT : null;
            case Message.CommitOnePhase m ->
                verdict == Verdict.OPEN || verdict == Verdict.DELEGATED ? Verdict.DELEGATED : null;
            case Message.Abort m -> mayAbort() ? Verdict.ABORT : null;
            case Message.Inquire m -> verdict;
        };
    }

    /** Returns the decision that a reported outcome implies, or null if the outcome is impossible in this state. */
    @Nullable
    Verdict verdictOf(Outcome outcome) {
        boolean committed = outcome == Outcome.COMMITTED;
        if (verdict == Verdict.DELEGATED) {
            return (committed ? resource.row() : resource.tombstone()) ? verdict : null;
        }
        return committed ? mayCommit() ? Verdict.COMMIT : null : mayAbort() ? Verdict.ABORT : null;
    }

    private boolean names(Message.Commit commit) {
        return commit.members().stream().anyMatch(m -> m.participant().equals(branch.participant()));
    }

    /** Replaces the explanation with a constant, because its text does not affect transitions. */
    private static ParticipantBranch normalize(ParticipantBranch b) {
        return new ParticipantBranch(
                b.transaction(),
                b.participant(),
                b.condition(),
                b.operation(),
                b.seenTerm(),
                b.members(),
                b.overdue(),
                b.belowHorizon(),
                b.explanation() == null ? null : WHY);
    }
}
