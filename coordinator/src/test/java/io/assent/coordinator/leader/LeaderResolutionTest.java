package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.member;
import static io.assent.coordinator.leader.Stage.prepared;
import static io.assent.coordinator.leader.Stage.shown;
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

/** An operator ends what is stuck: the log finishes the transaction, and the horizon moves again. */
class LeaderResolutionTest {

    private Stage stage = Stage.founded();

    /** One that committed under a name, and whose only branch says that it has rolled back. */
    private TransactionId withHeuristic() {
        Transaction.Description named = new Transaction.Description("transfer", null, null);
        TransactionId id = shown(stage.askToBegin(new Group.Begin(Protocol.TWO_PHASE, 30_000, named, null, null)))
                .id();
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();
        Message commit = stage.sent().getFirst();
        stage.reply(commit, new Reply.Heuristic(id, "a", HeuristicKind.ROLLBACK));
        stage.applyAll();
        stage.pass(Duration.ofMillis(20)); // Nobody waits for the acknowledgement, so it looks for company.
        stage.applyAll();
        assertThat(stage.leader.table().size()).isZero();
        return id;
    }

    private void assertFinishedAndForgotten(TransactionId id) {
        assertThat(stage.reader().open()).isEmpty();
        for (int i = 0; i < 3; i++) {
            stage.pass(Stage.LIMITS.retention());
            stage.applyAll();
        }
        assertThat(stage.log.state.horizon().covers(id)).isTrue();
    }

    @Test
    void aHeuristicOutcomeHoldsTheHorizonUntilItIsResolved() {
        TransactionId id = withHeuristic();
        stage.pass(Stage.LIMITS.retention().multipliedBy(2));
        stage.applyAll();
        stage.pass(Stage.LIMITS.retention().multipliedBy(2));
        stage.applyAll();
        assertThat(stage.log.state.horizon().covers(id)).isFalse();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.COMMITTED);
        assertThat(answer).isNotDone();
        stage.applyAll();

        Transaction resolved = shown(answer);
        assertThat(resolved.heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true));
        assertThat(resolved.description().name()).isEqualTo("transfer");
        assertThat(shown(stage.resolve(id, "a", Outcome.COMMITTED))).isEqualTo(resolved);
        assertThat(stage.log.pending).isEmpty();
        assertFinishedAndForgotten(id);
    }

    @Test
    void whoKeepsWhatHasEndedHearsOfItOnceMore() {
        TransactionId id = withHeuristic();
        var unused = stage.resolve(id, "a", Outcome.COMMITTED);
        stage.applyAll();

        assertThat(stage.archived)
                .extracting(Transaction::heuristics)
                .containsExactly(
                        List.of(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, false)),
                        List.of(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true)));
    }

    @Test
    void aLaterLeaderResolvesWhatItFindsInTheLog() {
        TransactionId id = withHeuristic();
        stage.lead(2);
        stage.applyAll();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.ABORTED);
        stage.applyAll();

        assertThat(shown(answer).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.state.open()).isEmpty();
    }

    @Test
    void aLeaderThatRemembersNothingAnswersFromTheLog() {
        stage = Stage.founded(new RuntimeLimits(1_000, 100, 100, 10, 0, 0, Duration.ofHours(1), Duration.ZERO));
        TransactionId id = withHeuristic();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.ABORTED);
        stage.applyAll();

        assertThat(shown(answer).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.state.open()).isEmpty();
    }

    @Test
    void anAbortedTransactionKeepsItsReason() {
        TransactionId id = stage.begin();
        var unused = stage.abort(id, member("a"));
        Message abort = stage.sent().getFirst();
        stage.reply(abort, new Reply.Heuristic(id, "a", HeuristicKind.COMMIT));
        stage.applyAll();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.ABORTED);
        stage.applyAll();

        assertThat(shown(answer).reason()).isEqualTo(AbortReason.of(AbortReason.Code.INITIATOR));
        assertFinishedAndForgotten(id);
    }

    @Test
    void whoIsGoneForGoodIsToldNoMore() {
        TransactionId id = stage.begin();
        CompletableFuture<LeaderAnswer> committed = stage.commit(id, prepared("a"), prepared("b"));
        stage.applyAll();
        stage.sent().stream().filter(message -> message.branch().equals("b")).forEach(stage::acknowledge);
        assertThat(committed).isNotDone();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.COMMITTED);
        stage.applyAll();

        assertThat(shown(answer).state()).isEqualTo(Transaction.State.COMMITTED);
        assertThat(shown(committed).heuristics()).isEmpty();
        assertThat(stage.delivery.takenBack).extracting(Message::branch).containsExactly("a");
        assertFinishedAndForgotten(id);
    }

    @Test
    void whatAnOperatorHasToldOfOneBranchIsKnownToALaterLeader() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"), prepared("b"));
        stage.applyAll();
        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.COMMITTED);
        stage.applyAll();
        assertThat(answer).isDone();

        stage.lead(2);

        assertThat(stage.sent()).extracting(Message::branch).containsExactly("b");
    }

    @Test
    void aBranchThatWasRolledBackIsReportedAndThenSettled() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();

        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.ABORTED);
        stage.applyAll();

        assertThat(shown(answer).heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true));
        assertThat(stage.log.handedOver).contains(new LogRecord.HeuristicResolved(id, "a", "anna"));
        assertFinishedAndForgotten(id);
    }

    @Test
    void whatIsUndecidedOrFinishedHasNothingToResolve() {
        TransactionId id = stage.begin();
        assertRefused(stage.resolve(id, "a", Outcome.COMMITTED));
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();
        stage.acknowledge(stage.sent().getFirst());
        stage.applyAll();

        assertRefused(stage.resolve(id, "a", Outcome.ABORTED));
        assertRefused(stage.resolve(id, "b", Outcome.COMMITTED));
        assertThat(shown(stage.resolve(id, "a", Outcome.COMMITTED)).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    private static void assertRefused(CompletableFuture<LeaderAnswer> answer) {
        assertThat(answer).isCompleted();
        assertThat(answer.join())
                .isInstanceOfSatisfying(
                        LeaderAnswer.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(RequestRefusal.NOTHING_TO_RESOLVE));
    }

    @Test
    void whoeverAskedALeaderThatIsDeposedMustAskAgain() {
        TransactionId id = withHeuristic();
        CompletableFuture<LeaderAnswer> answer = stage.resolve(id, "a", Outcome.COMMITTED);

        stage.lead(2);

        Stage.assertLeaderChanged(answer);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theAuditLogNamesWhoToldWhatAndWhyInOneLine(CapturedOutput output) {
        TransactionId id = withHeuristic();

        var unused = stage.resolve(id, "a", Outcome.COMMITTED);

        assertThat(output.getOut())
                .containsPattern("assent\\.audit .*An operator resolves a branch: transaction=" + id
                        + " branch=a outcome=COMMITTED by=\"anna\" reason=\"seen in 'db'\" caller=\"anna\"");
    }
}
