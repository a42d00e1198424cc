package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that an operator's resolution of a stuck branch finishes the transaction and lets it expire. */
class LeaderResolutionTest {

    private LeaderFixture fixture = LeaderFixture.founded();

    /** Commits a named transaction whose only branch reports a heuristic rollback. */
    private TransactionId withHeuristic() {
        Transaction.Description named = new Transaction.Description("transfer", null, null);
        TransactionId id = transactionOf(
                        fixture.requestBegin(new Group.Begin(Protocol.TWO_PHASE, 30_000, named, null, null)))
                .id();
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();
        Message commit = fixture.takeSentMessages().getFirst();
        fixture.reply(commit, new Reply.Heuristic(id, "a", HeuristicKind.ROLLBACK));
        fixture.applyAll();
        fixture.advanceTime(Duration.ofMillis(20)); // The acknowledgement is logged after the batch delay.
        fixture.applyAll();
        assertThat(fixture.leader.table().size()).isZero();
        return id;
    }

    private void assertFinishedAndForgotten(TransactionId id) {
        assertThat(fixture.reader().open()).isEmpty();
        for (int i = 0; i < 3; i++) {
            fixture.advanceTime(LeaderFixture.LIMITS.retention());
            fixture.applyAll();
        }
        assertThat(fixture.log.state.horizon().covers(id)).isTrue();
    }

    @Test
    void aTransactionWithAHeuristicOutcomeDoesNotExpireUntilResolved() {
        TransactionId id = withHeuristic();
        fixture.advanceTime(LeaderFixture.LIMITS.retention().multipliedBy(2));
        fixture.applyAll();
        fixture.advanceTime(LeaderFixture.LIMITS.retention().multipliedBy(2));
        fixture.applyAll();
        assertThat(fixture.log.state.horizon().covers(id)).isFalse();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.COMMITTED);
        assertThat(response).isNotDone();
        fixture.applyAll();

        Transaction resolved = transactionOf(response);
        assertThat(resolved.heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true));
        assertThat(resolved.description().name()).isEqualTo("transfer");
        assertThat(transactionOf(fixture.resolve(id, "a", Outcome.COMMITTED))).isEqualTo(resolved);
        assertThat(fixture.log.pending).isEmpty();
        assertFinishedAndForgotten(id);
    }

    @Test
    void archivesATransactionAgainAfterItsHeuristicOutcomeIsResolved() {
        TransactionId id = withHeuristic();
        var _ = fixture.resolve(id, "a", Outcome.COMMITTED);
        fixture.applyAll();

        assertThat(fixture.archived)
                .extracting(Transaction::heuristics)
                .containsExactly(
                        List.of(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, false)),
                        List.of(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true)));
    }

    @Test
    void aNewLeaderResolvesAHeuristicOutcomeFromAnEarlierTerm() {
        TransactionId id = withHeuristic();
        fixture.electNewLeader(2);
        fixture.applyAll();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.ABORTED);
        fixture.applyAll();

        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.state.open()).isEmpty();
    }

    @Test
    void resolvesFromTheLogWhenTheTransactionIsNotCached() {
        fixture =
                LeaderFixture.founded(new RuntimeLimits(1_000, 100, 100, 10, 0, 0, Duration.ofHours(1), Duration.ZERO));
        TransactionId id = withHeuristic();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.ABORTED);
        fixture.applyAll();

        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.state.open()).isEmpty();
    }

    @Test
    void anAbortedTransactionKeepsItsAbortReasonAfterResolution() {
        TransactionId id = fixture.begin();
        var _ = fixture.abort(id, member("a"));
        Message abort = fixture.takeSentMessages().getFirst();
        fixture.reply(abort, new Reply.Heuristic(id, "a", HeuristicKind.COMMIT));
        fixture.applyAll();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.ABORTED);
        fixture.applyAll();

        assertThat(transactionOf(response).reason()).isEqualTo(AbortReason.of(AbortReason.Code.INITIATOR));
        assertFinishedAndForgotten(id);
    }

    @Test
    void resolvingAnUnresponsiveBranchStopsRetriesAndFinishesTheTransaction() {
        TransactionId id = fixture.begin();
        CompletableFuture<LeaderResponse> committed = fixture.commit(id, prepared("a"), prepared("b"));
        fixture.applyAll();
        fixture.takeSentMessages().stream()
                .filter(message -> message.branch().equals("b"))
                .forEach(fixture::acknowledge);
        assertThat(committed).isNotDone();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.COMMITTED);
        fixture.applyAll();

        assertThat(transactionOf(response).state()).isEqualTo(Transaction.State.COMMITTED);
        assertThat(transactionOf(committed).heuristics()).isEmpty();
        assertThat(fixture.delivery.withdrawnMessages)
                .extracting(Message::branch)
                .containsExactly("a");
        assertFinishedAndForgotten(id);
    }

    @Test
    void aNewLeaderDoesNotResendCommitToAResolvedBranch() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"), prepared("b"));
        fixture.applyAll();
        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.COMMITTED);
        fixture.applyAll();
        assertThat(response).isDone();

        fixture.electNewLeader(2);

        assertThat(fixture.takeSentMessages()).extracting(Message::branch).containsExactly("b");
    }

    @Test
    void resolvingABranchAsAbortedAfterACommitRecordsAHeuristicRollback() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();

        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.ABORTED);
        fixture.applyAll();

        assertThat(transactionOf(response).heuristics())
                .containsExactly(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true));
        assertThat(fixture.log.submitted).contains(new LogRecord.HeuristicResolved(id, "a", "anna"));
        assertFinishedAndForgotten(id);
    }

    @Test
    void rejectsResolvingAnUndecidedTransactionOrContradictingAFinishedTransaction() {
        TransactionId id = fixture.begin();
        assertRefused(fixture.resolve(id, "a", Outcome.COMMITTED));
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();
        fixture.acknowledge(fixture.takeSentMessages().getFirst());
        fixture.applyAll();

        assertRefused(fixture.resolve(id, "a", Outcome.ABORTED));
        assertRefused(fixture.resolve(id, "b", Outcome.COMMITTED));
        assertThat(transactionOf(fixture.resolve(id, "a", Outcome.COMMITTED)).outcome())
                .isEqualTo(Outcome.COMMITTED);
    }

    private static void assertRefused(CompletableFuture<LeaderResponse> response) {
        assertThat(response).isCompleted();
        assertThat(response.join())
                .isInstanceOfSatisfying(
                        LeaderResponse.Rejected.class,
                        refused -> assertThat(refused.reason()).isEqualTo(RequestRefusal.NOTHING_TO_RESOLVE));
    }

    @Test
    void aPendingResolutionFailsWhenTheLeaderChanges() {
        TransactionId id = withHeuristic();
        CompletableFuture<LeaderResponse> response = fixture.resolve(id, "a", Outcome.COMMITTED);

        fixture.electNewLeader(2);

        LeaderFixture.assertLeaderChanged(response);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theAuditLogRecordsOperatorOutcomeAndReasonOnOneLine(CapturedOutput output) {
        TransactionId id = withHeuristic();

        var _ = fixture.resolve(id, "a", Outcome.COMMITTED);

        assertThat(output.getOut())
                .containsPattern("assent\\.audit .*An operator resolves a branch: transaction=" + id
                        + " branch=a outcome=COMMITTED by=\"anna\" reason=\"seen in 'db'\" caller=\"anna\"");
    }
}
