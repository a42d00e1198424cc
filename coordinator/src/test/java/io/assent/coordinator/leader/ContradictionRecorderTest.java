package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that a contradiction that reaches a leader becomes visible, whatever the leader still knows of the transaction. */
@Tag("L14")
@ExtendWith(OutputCaptureExtension.class)
class ContradictionRecorderTest {

    private final LeaderFixture fixture = LeaderFixture.founded();

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderResponse> response =
                fixture.requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        fixture.runUntilIdle();
        return transactionOf(response).id();
    }

    private void settle() {
        fixture.runFor(Duration.ofSeconds(2));
    }

    /** Commits a transaction of the branches a and b, which have not replied to the decision yet. */
    private TransactionId decide(Protocol protocol) {
        TransactionId id = begin(protocol);
        var _ = fixture.commit(id, memberOf(protocol, "a"), memberOf(protocol, "b"));
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        settle();
        return id;
    }

    private static CommitMember memberOf(Protocol protocol, String participant) {
        return new CommitMember(participant, LeaderFixture.ENDPOINT, null, List.of(protocol), false, null, null, null);
    }

    private void acknowledgeAll() {
        for (var sent = fixture.takeSentMessages(); !sent.isEmpty(); sent = fixture.takeSentMessages()) {
            sent.forEach(fixture::acknowledge);
        }
        settle();
    }

    private void report(TransactionId id, String participant, HeuristicKind kind) {
        CompletableFuture<LeaderResponse> response = fixture.submit(new Request.ReportHeuristic(
                new LogRecord.HeuristicReported(id, participant, kind), new CompletableFuture<>()));
        settle();
        assertThat(response).isCompletedWithValueMatching(LeaderResponse.Barrier.class::isInstance);
    }

    /** Checks that the transaction keeps its outcome, and is listed until an operator resolves the branch. */
    private void assertListedUntilResolved(TransactionId id, Outcome outcome, String participant, HeuristicKind kind) {
        settle();
        HeuristicOutcome heuristic = new HeuristicOutcome(participant, kind, false);
        assertThat(fixture.log.state.open(id).heuristics()).containsExactly(heuristic);
        assertThat(fixture.reader()
                        .open()
                        .map(listed -> listed.situation().get().heuristics()))
                .containsExactly(List.of(heuristic));
        assertThat(fixture.reader().show(id).heuristics()).containsExactly(heuristic);

        CompletableFuture<LeaderResponse> resolution = fixture.resolve(id, participant, outcome);
        settle();

        assertThat(transactionOf(resolution).outcome()).isEqualTo(outcome);
        assertThat(fixture.reader().open()).isEmpty();
        assertThat(fixture.isDeposed()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void storesTheReplyToTheAbortOfATransactionThatIsOnlyPresumedAborted(Protocol protocol, CapturedOutput log) {
        TransactionId id = begin(protocol);
        fixture.electNewLeader(2);
        fixture.runFor(Duration.ofSeconds(30));
        assertThat(transactionOf(fixture.commit(id, prepared("a"))).outcome()).isEqualTo(Outcome.ABORTED);

        fixture.reply(new Message.Abort(id, "a", 2), new Reply.Heuristic(id, "a", HeuristicKind.COMMIT));

        assertListedUntilResolved(id, Outcome.ABORTED, "a", HeuristicKind.COMMIT);
        assertThat(log).containsOnlyOnce("transaction=" + id + " branch=a heuristic=COMMIT outcome=ABORTED");
    }

    @ParameterizedTest
    @EnumSource
    void storesTheReplyToAnAbortBeforePrepareSoThatTheNextLeaderListsIt(Protocol protocol) {
        TransactionId id = begin(protocol);
        var _ = fixture.abort(id, member("a"));

        fixture.reply(new Message.Abort(id, "a", 1), new Reply.Heuristic(id, "a", HeuristicKind.COMMIT));
        settle();
        fixture.electNewLeader(2);

        assertListedUntilResolved(id, Outcome.ABORTED, "a", HeuristicKind.COMMIT);
    }

    @Test
    void logsAnAwaitedReplyOnceAndWritesOneRecord(CapturedOutput log) {
        TransactionId id = decide(Protocol.TWO_PHASE);
        List<Message> commits = fixture.takeSentMessages();

        fixture.reply(commits.getFirst(), new Reply.Heuristic(id, "a", HeuristicKind.ROLLBACK));
        fixture.acknowledge(commits.getLast());
        settle();
        report(id, "a", HeuristicKind.ROLLBACK);

        assertThat(log).containsOnlyOnce("transaction=" + id + " branch=a heuristic=ROLLBACK outcome=COMMITTED");
        assertThat(fixture.log.submitted)
                .filteredOn(LogRecord.HeuristicReported.class::isInstance)
                .hasSize(1);
        assertListedUntilResolved(id, Outcome.COMMITTED, "a", HeuristicKind.ROLLBACK);
    }

    @ParameterizedTest
    @EnumSource
    void reportEndsTheWaitForABranchThatDoesNotReply(Protocol protocol) {
        TransactionId id = decide(protocol);
        fixture.takeSentMessages().stream()
                .filter(sent -> sent.branch().equals("b"))
                .forEach(fixture::acknowledge);

        report(id, "a", HeuristicKind.ROLLBACK);
        acknowledgeAll();

        assertThat(fixture.leader.table().size()).isZero();
        assertListedUntilResolved(id, Outcome.COMMITTED, "a", HeuristicKind.ROLLBACK);
    }

    @ParameterizedTest
    @EnumSource
    void reportOfABranchOutsideTheDecisionDoesNotEndTheWaitForTheMembers(Protocol protocol) {
        TransactionId id = decide(protocol);

        report(id, "c", HeuristicKind.COMMIT);

        assertThat(fixture.log.state.open(id).unacknowledgedMembers()).hasSize(2);
        acknowledgeAll();
        assertListedUntilResolved(id, Outcome.COMMITTED, "c", HeuristicKind.COMMIT);
    }

    @ParameterizedTest
    @EnumSource
    void reportReopensAFinishedTransactionButNotAResolvedBranch(Protocol protocol) {
        TransactionId id = decide(protocol);
        acknowledgeAll();

        report(id, "a", HeuristicKind.COMMIT);
        assertListedUntilResolved(id, Outcome.COMMITTED, "a", HeuristicKind.COMMIT);
        report(id, "a", HeuristicKind.COMMIT);

        assertThat(fixture.reader().open()).isEmpty();
    }

    @Test
    void secondReplyToAOnePhaseCommitCountsOnlyIfItHasTheOtherOutcome() {
        TransactionId id = begin(Protocol.TWO_PHASE);
        Message request = delegate(id);
        fixture.reply(request, new Reply.OutcomeReported(id, "a", Outcome.COMMITTED));
        fixture.reply(request, new Reply.OutcomeReported(id, "a", Outcome.COMMITTED));
        settle();
        assertThat(fixture.reader().open()).isEmpty();

        fixture.reply(request, new Reply.OutcomeReported(id, "a", Outcome.ABORTED));

        assertListedUntilResolved(id, Outcome.COMMITTED, "a", HeuristicKind.ROLLBACK);
    }

    private Message delegate(TransactionId id) {
        var _ = fixture.commit(id, new CommitMember("a", LeaderFixture.ENDPOINT, null, null, true, null, null, null));
        settle();
        return fixture.takeSentMessages().getFirst();
    }

    @Test
    @Tag("L15")
    void reportedOutcomeThatTheLogDoesNotConfirmIsAContradictionOfTheNode() {
        TransactionId id = begin(Protocol.TWO_PHASE);
        Message request = delegate(id);
        fixture.applyFromOtherLeader(new LogRecord.OnePhaseResult(id, Outcome.ABORTED, fixture.now()));

        fixture.reply(request, new Reply.OutcomeReported(id, "a", Outcome.COMMITTED));
        settle();

        assertThat(fixture.contradictions)
                .containsExactly(id + ": The leader has reported COMMITTED, but the log has ABORTED.");
    }

    @Test
    @Tag("L15")
    void reportOfAnUndecidedTransactionIsListedAndDecidesNothing() {
        TransactionId id = begin(Protocol.TWO_PHASE);

        report(id, "a", HeuristicKind.COMMIT);

        assertThat(fixture.contradictions).singleElement().asString().contains(id + ": a reports", "undecided");
        var _ = fixture.commit(id, prepared("a"));
        settle();
        assertThat(fixture.reader().show(id).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void resolutionAgainstTheOutcomeRaisesNoAlarm(CapturedOutput log) {
        TransactionId id = decide(Protocol.TWO_PHASE);

        CompletableFuture<LeaderResponse> resolution = fixture.resolve(id, "a", Outcome.ABORTED);
        acknowledgeAll();

        assertThat(transactionOf(resolution).heuristics()).hasSize(1);
        assertThat(fixture.reader().open()).isEmpty();
        assertThat(fixture.contradictions).isEmpty();
        assertThat(log).doesNotContain("A branch has a heuristic outcome");
    }
}
