package io.assent.participant.internal.http;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ProblemType;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.HeuristicCompletionException;

/** What a template reports when a commit or abort request has an unexpected result. */
class TemplateOutcomeTest extends InitiatorFixture {

    @Test
    void refusedCommitIsAbortedSoThatItDoesNotLinger() {
        coordinator.onCommit(problem(ProblemType.UNSUPPORTED_PROTOCOL));
        bankA.answersWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(CoordinatorRefusedException.class);

        assertThat(coordinator.asked()).containsExactly("begin", "commit", "abort");
    }

    @Test
    void outcomeIsUnknownIfCommitAndAbortAreBothRejected() {
        coordinator.onCommit(problem(ProblemType.UNAUTHENTICATED));
        coordinator.onAbort(problem(ProblemType.UNAUTHENTICATED));
        bankA.answersWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasCauseInstanceOf(CoordinatorRefusedException.class);
    }

    @Test
    void refusedRepetitionOfACommitThatWasObeyedIsACommit() {
        coordinator.onCommit(problem(ProblemType.UNAUTHENTICATED));
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.answersWithBranches(A + ";calls=1");

        assertThat(template().<String>execute(transaction -> call(bankA))).isEqualTo("done");
    }

    /** Whoever knows the id can ask for commit, a called service too. */
    @Test
    void aCommitBySomebodyElseThatLacksABranchIsNoSuccess() {
        coordinator.onCommit(problem(ProblemType.BRANCH_MISMATCH, null, StubCoordinator.committedWith("bank-b")));
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.answersWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(HeuristicCompletionException.class)
                .cause()
                .hasMessageContainingAll(TRANSACTION.toString(), "[bank-b]", "[bank-a]");
    }

    @Test
    void aCommitBySomebodyElseIsNoAbort() {
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.answersWithBranches(A + ";calls=1");
        RuntimeException failure = new IllegalArgumentException("no such order");

        assertThatThrownBy(() -> template().execute(transaction -> {
                    call(bankA);
                    throw failure;
                }))
                .isInstanceOf(HeuristicCompletionException.class)
                .hasSuppressedException(failure);
    }

    @Test
    void heuristicsAreReported() {
        coordinator.onCommit(json(200, view("COMMITTING", "COMMITTED", new HeuristicView("bank-a", "ROLLBACK", null))));
        bankA.answersWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOfSatisfying(HeuristicCompletionException.class, heuristic -> {
                    assertThat(heuristic.getOutcomeState()).isEqualTo(HeuristicCompletionException.STATE_MIXED);
                    assertThat(heuristic).hasStackTraceContaining("bank-a");
                });
    }
}
