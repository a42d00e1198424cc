package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ProblemType;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.HeuristicCompletionException;

/** Tests the result of a template when a commit or abort request gets an unexpected response. */
class TemplateOutcomeTest extends InitiatorFixture {

    @Test
    void rejectedCommitIsFollowedByAnAbortRequest() {
        coordinator.onCommit(problem(ProblemType.UNSUPPORTED_PROTOCOL));
        bankA.respondWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(CoordinatorRefusedException.class);

        assertThat(coordinator.requests()).containsExactly("begin", "commit", "abort");
    }

    @Test
    void outcomeIsUnknownIfCommitAndAbortAreBothRejected() {
        coordinator.onCommit(problem(ProblemType.UNAUTHENTICATED));
        coordinator.onAbort(problem(ProblemType.UNAUTHENTICATED));
        bankA.respondWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasCauseInstanceOf(CoordinatorRefusedException.class);
    }

    @Test
    void rejectedCommitSucceedsIfTheTransactionHasAlreadyCommitted() {
        coordinator.onCommit(problem(ProblemType.UNAUTHENTICATED));
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.respondWithBranches(A + ";calls=1");

        assertThat(template().<String>execute(transaction -> call(bankA))).isEqualTo("done");
    }

    @Test
    void rejectedCommitThrowsAMixedOutcomeIfTheCommittedTransactionHasAHeuristicRollback() {
        coordinator.onCommit(problem(ProblemType.UNAUTHENTICATED));
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        coordinator.onGet(json(200, view("COMMITTING", "COMMITTED", new HeuristicView("bank-a", "ROLLBACK", null))));
        bankA.respondWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(HeuristicCompletionException.class)
                .hasStackTraceContaining("bank-a");
    }

    /** Any client that knows the transaction ID can request commit, including a called service. */
    @Test
    void throwsHeuristicCompletionIfAnotherClientCommittedWithoutABranch() {
        coordinator.onCommit(problem(ProblemType.BRANCH_MISMATCH, null, StubCoordinator.committedWith("bank-b")));
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.respondWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(HeuristicCompletionException.class)
                .cause()
                .hasMessageContainingAll(TRANSACTION.toString(), "[bank-b]", "[bank-a]");
    }

    @Test
    void throwsHeuristicCompletionIfTheWorkFailsAfterAnotherClientCommitted() {
        coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));
        bankA.respondWithBranches(A + ";calls=1");
        RuntimeException failure = new IllegalArgumentException("no such order");

        assertThatThrownBy(() -> template().execute(transaction -> {
                    call(bankA);
                    throw failure;
                }))
                .isInstanceOf(HeuristicCompletionException.class)
                .hasSuppressedException(failure);
    }

    @Test
    void heuristicRollbackOfABranchThrowsAMixedOutcome() {
        coordinator.onCommit(json(200, view("COMMITTING", "COMMITTED", new HeuristicView("bank-a", "ROLLBACK", null))));
        bankA.respondWithBranches(A + ";calls=1");

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOfSatisfying(HeuristicCompletionException.class, heuristic -> {
                    assertThat(heuristic.getOutcomeState()).isEqualTo(HeuristicCompletionException.STATE_MIXED);
                    assertThat(heuristic).hasStackTraceContaining("bank-a");
                });
    }
}
