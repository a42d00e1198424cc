package io.assent.protocol.coordinator;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.state.ContradictionException;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks a leader's step before any of its records or messages leaves the node.
 *
 * <p>A violation ends the group's event loop, which stops the node. A check must therefore hold whatever clients and
 * participants send. Replicas apply stored records without these checks.
 */
record StepInvariants(CoordinatorRole before, Step step) {

    /** Throws {@link IllegalStateException} if the step violates an invariant. */
    void check() {
        checkOutcomeIsKept();
        step.append().forEach(this::checkRecord);
        Outcome outcome = step.next().outcome();
        step.send().forEach(message -> checkMessage(message, outcome));
    }

    private void checkOutcomeIsKept() {
        Outcome earlier = before.outcome();
        // While RECORDING, the outcome is a participant's report. It may have told an earlier leader the opposite.
        if (earlier != null && before.phase() != Phase.RECORDING && contradicts(earlier)) {
            throw new ContradictionException(describe("I2", "reverse the outcome"));
        }
    }

    private void checkRecord(LogRecord.OfTransaction record) {
        switch (record) {
            case LogRecord.Decided decided -> {
                checkIsFirstDecision();
                checkVotes(decided.members());
            }
            case LogRecord.OnePhase onePhase -> {
                checkIsFirstDecision();
                require(step.next().members().size() == 1, "I1", "let one of several members decide");
            }
            case LogRecord.Aborted aborted -> checkIsFirstDecision();
            case LogRecord.Learned learned -> {
                require(!contradicts(learned.outcome()), "I6", "log one outcome and report the other");
                if (learned.outcome() == Outcome.COMMITTED) {
                    checkVotes(learned.members());
                }
            }
            default -> {}
        }
    }

    private void checkIsFirstDecision() {
        Phase phase = before.phase();
        boolean undecided = phase == Phase.ADOPTING || phase == Phase.ACTIVE || phase == Phase.PREPARING;
        require(undecided, "I2", "log a second decision");
    }

    private void checkVotes(List<Member> committed) {
        require(committed.size() >= before.members().size(), "I3", "commit without one of the members");
        for (Member member : committed) {
            require(member.vote() == Vote.YES || member.vote() == Vote.READ_ONLY, "I3", "commit without all votes");
        }
    }

    private void checkMessage(Message message, @Nullable Outcome outcome) {
        if (message instanceof Message.Commit || message instanceof Message.PreCommit) {
            require(outcome == Outcome.COMMITTED, "I7", "send a commit that is not decided");
        } else if (message instanceof Message.Abort) {
            require(outcome == Outcome.ABORTED, "I7", "send an abort that is not decided");
        }
    }

    private boolean contradicts(Outcome outcome) {
        Outcome next = step.next().outcome();
        return next != null && next != outcome;
    }

    private void require(boolean holds, String invariant, String action) {
        if (!holds) {
            throw new IllegalStateException(describe(invariant, action));
        }
    }

    private String describe(String invariant, String action) {
        return "Invariant %s: transaction %s was about to %s, between %s and %s. Report this defect."
                .formatted(
                        invariant,
                        before.id(),
                        action,
                        before.phase(),
                        step.next().phase());
    }
}
