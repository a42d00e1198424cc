package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Transaction.BranchState;
import io.assent.coordinator.leader.Transaction.Description;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.RowStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the details with which an operator repairs a transaction survive a change of leader. */
@Tag("L16")
class TransactionNotesTest {

    private static final Description NAMED = new Description("transfer", "shop", Map.of());
    private static final Description LABELLED = new Description("transfer", "shop", Map.of("order", "17"));

    private final LeaderFixture fixture = LeaderFixture.founded();

    private TransactionId begin(Protocol protocol, Description description) {
        var response = fixture.requestBegin(new Group.Begin(protocol, 30_000, description, null, null));
        fixture.runUntilIdle();
        return transactionOf(response).id();
    }

    private TransactionId commit(Description description) {
        TransactionId id = begin(Protocol.TWO_PHASE, description);
        var _ = fixture.commit(id, prepared("a"), prepared("b"));
        fixture.applyAll();
        return id;
    }

    private void acknowledgeAll() {
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        fixture.runFor(Duration.ofSeconds(2));
    }

    private CompletableFuture<LeaderResponse> resolve(TransactionId id, String branch, Outcome outcome, String by) {
        return fixture.submit(new Request.Resolve(
                id, new Group.Resolution(branch, outcome, by, "order 17", by, null), new CompletableFuture<>()));
    }

    private void changeLeader() {
        fixture.electNewLeader(fixture.log.term + 1);
        fixture.runUntilIdle();
    }

    private List<Bytes> rows() {
        List<Bytes> keys = new ArrayList<>();
        fixture.log.state.rows().scan(Bytes.EMPTY, RowStore.END, (key, _) -> keys.add(key));
        return keys;
    }

    private List<Transaction> listedAs(Situation.Waits waits) {
        return fixture.reader()
                .open()
                .map(listed -> listed.situation().get())
                .filter(situation -> situation.waitsFor() == waits)
                .map(Situation::transaction)
                .toList();
    }

    private Transaction onFollower(TransactionId id) {
        return new GroupReader(fixture.log.state, null, fixture.settings.clock()).show(id);
    }

    @Test
    void aTransactionWithoutLabelsThatFinishesAtOnceWritesNoNote() {
        commit(NAMED);
        commit(new Description("transfer", "shop", Map.of("assent.fingerprint", "0a")));
        acknowledgeAll();

        assertThat(fixture.log.submitted).noneMatch(LogRecord.RowsChanged.class::isInstance);
    }

    @Test
    void labelsNeedNoLogEntryOfTheirOwnAndLeaveNoRow() {
        long start = fixture.log.index;
        commit(NAMED);
        acknowledgeAll();
        long entries = fixture.log.index - start;

        commit(LABELLED);
        acknowledgeAll();

        assertThat(fixture.log.index - start).isEqualTo(2 * entries);
        assertThat(rows()).isEmpty();
    }

    @Test
    void labelsSurviveALeaderThatFailsRightAfterTheDecision() {
        TransactionId id = commit(LABELLED);
        Transaction before = fixture.reader().show(id);
        fixture.advanceTime(Duration.ofMillis(5));

        changeLeader();

        assertThat(List.of(listedAs(Situation.Waits.ACKNOWLEDGEMENTS).getFirst(), onFollower(id)))
                .allSatisfy(after -> {
                    assertThat(after.description()).isEqualTo(LABELLED);
                    assertThat(after.createdAt()).isEqualTo(before.createdAt());
                    assertThat(after.deadline()).isEqualTo(before.deadline());
                });
        acknowledgeAll();
        assertThat(fixture.archived.getLast().description()).isEqualTo(LABELLED);
        assertThat(rows()).isEmpty();
    }

    @Test
    void theNameOfAStuckTransactionSurvivesSeveralLeaders() {
        TransactionId id = commit(NAMED);
        fixture.runFor(Duration.ofSeconds(3));

        changeLeader();
        changeLeader();

        assertThat(fixture.reader().show(id).description()).isEqualTo(NAMED);
    }

    @Test
    void aNewLeaderInventsNoDeadline() {
        TransactionId id = commit(NAMED);

        changeLeader();

        assertThat(fixture.reader().show(id).deadline()).isZero();
    }

    @Test
    void aBranchThatWasResolvedAsAbortedStaysAbortedUntilTheTransactionExpires() {
        TransactionId id = commit(NAMED);
        fixture.acknowledge(fixture.takeSentMessages().getLast());
        var response = resolve(id, "a", Outcome.ABORTED, "anna");
        fixture.applyAll();
        Transaction.Resolution resolution =
                transactionOf(response).resolutions().getFirst();

        changeLeader();

        Transaction found =
                fixture.reader().ended().toList().getFirst().situation().get().transaction();
        assertThat(List.of(fixture.reader().show(id), onFollower(id), found)).allSatisfy(after -> {
            assertThat(after.description()).isEqualTo(NAMED);
            assertThat(after.resolutions()).containsExactly(resolution);
            assertThat(after.heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.ROLLBACK, true));
            assertThat(after.branches())
                    .extracting(Transaction.Branch::state)
                    .containsExactly(BranchState.ABORTED, BranchState.COMMITTED);
        });
        var _ = fixture.abort(fixture.begin()); // A term has a birth mark only once it has a transaction.
        for (int i = 0; i < 4; i++) {
            fixture.advanceTime(LeaderFixture.LIMITS.retention());
            fixture.runFor(Duration.ofSeconds(2));
        }
        assertThat(rows()).isEmpty();
    }

    @Test
    void aHeuristicOutcomeOfAnAbortKeepsItsReasonAndBranches() {
        TransactionId id = begin(Protocol.TWO_PHASE, NAMED);
        var _ = fixture.abort(id, member("a"));
        fixture.reply(fixture.takeSentMessages().getFirst(), new Reply.Heuristic(id, "a", HeuristicKind.HAZARD));
        fixture.applyAll();

        changeLeader();

        Transaction after = fixture.reader().show(id);
        assertThat(after.reason().code()).isEqualTo(AbortReason.Code.INITIATOR);
        assertThat(after.branches()).extracting(Transaction.Branch::state).containsExactly(BranchState.UNKNOWN);
    }

    @Test
    void aHeuristicOutcomeWithoutANoteHasNoInventedReason() {
        TransactionId id = begin(Protocol.TWO_PHASE, NAMED);
        fixture.applyFromOtherLeader(new LogRecord.HeuristicReported(id, "a", HeuristicKind.COMMIT));

        changeLeader();

        assertThat(fixture.reader().show(id).reason()).isNull();
    }

    @Test
    void anOperatorsAbortKeepsTheirName() {
        TransactionId id = begin(Protocol.TWO_PHASE, NAMED);
        AbortReason reason = new AbortReason(AbortReason.Code.OPERATOR, null, "Aborted by anna: stuck");
        var _ = fixture.submit(new Request.Abort(id, reason, List.of(), new CompletableFuture<>()));
        fixture.runFor(Duration.ofSeconds(1));

        changeLeader();

        assertThat(onFollower(id).reason()).isEqualTo(reason);
    }

    @ParameterizedTest
    @EnumSource
    void aNewLeaderContinuesToReportAndAbortAnUnconfirmedRollback(Protocol protocol) {
        TransactionId id = begin(protocol, NAMED);
        var _ = fixture.abort(id, member("a"), member("b"), member("c"));
        fixture.acknowledge(new Message.Abort(id, "a", 1));
        fixture.runFor(Duration.ofSeconds(3));

        changeLeader();
        assertThat(fixture.takeSentMessages())
                .containsOnly(new Message.Abort(id, "b", 2), new Message.Abort(id, "c", 2));
        assertThat(listedAs(Situation.Waits.ROLLBACKS)).singleElement().satisfies(listed -> {
            assertThat(listed.description()).isEqualTo(NAMED);
            assertThat(listed.reason().code()).isEqualTo(AbortReason.Code.INITIATOR);
        });
        var response = resolve(id, "b", Outcome.ABORTED, "anna");
        fixture.applyAll();
        transactionOf(response);

        changeLeader();
        assertThat(fixture.takeSentMessages()).containsOnly(new Message.Abort(id, "c", 3));
        fixture.acknowledge(new Message.Abort(id, "c", 3));
        fixture.runFor(Duration.ofSeconds(1));

        changeLeader();
        assertThat(listedAs(Situation.Waits.ROLLBACKS)).isEmpty();
        assertThat(new NoteRows(fixture.log.state.rows())
                        .find(id)
                        .note()
                        .abort()
                        .branches())
                .extracting(Transaction.Branch::state)
                .containsExactly(BranchState.ABORTED, BranchState.ABORTED, BranchState.ABORTED);
    }

    @Test
    void aConfirmedRollbackLeavesNoRow() {
        TransactionId id = begin(Protocol.TWO_PHASE, NAMED);
        var _ = fixture.abort(id, member("a"));
        fixture.runFor(Duration.ofSeconds(15));
        assertThat(rows()).isNotEmpty();

        fixture.acknowledge(new Message.Abort(id, "a", 1));
        fixture.runFor(Duration.ofSeconds(1));

        assertThat(rows()).isEmpty();
    }

    @Test
    void aNoteWhoseRecordsAreAppliedOutOfOrderIsWrittenAgain() {
        TransactionId id = begin(Protocol.TWO_PHASE, NAMED);
        var _ = fixture.abort(id, member("a"), member("b"));
        fixture.runWithoutApplyingFor(Duration.ofSeconds(3));
        var response = resolve(id, "a", Outcome.ABORTED, "anna");
        assertThat(fixture.log.submitted)
                .filteredOn(LogRecord.RowsChanged.class::isInstance)
                .hasSize(2);
        assertThat(rows()).isEmpty();

        fixture.log.pending.addFirst(fixture.log.pending.removeLast());
        fixture.runFor(Duration.ofSeconds(5));

        changeLeader();
        assertThat(onFollower(id).resolutions())
                .isEqualTo(transactionOf(response).resolutions())
                .hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("L17")
    void aSecondOperatorLearnsOfTheFirstResolutionAtAnyTime(Outcome first) {
        TransactionId id = commit(NAMED);
        var own = resolve(id, "a", first, "anna");
        List<CompletableFuture<LeaderResponse>> others = new ArrayList<>();
        for (Runnable progress : List.<Runnable>of(
                () -> {},
                fixture::applyNext,
                fixture::applyAll,
                this::changeLeader,
                this::acknowledgeAll,
                this::changeLeader)) {
            progress.run();
            others.add(resolve(id, "a", Outcome.COMMITTED, "berta"));
            others.add(resolve(id, "a", Outcome.ABORTED, "berta"));
        }

        Transaction.Resolution recorded = transactionOf(own).resolutions().getFirst();
        assertThat(recorded.outcome()).isEqualTo(first);
        assertThat(others)
                .allSatisfy(response -> assertThat(response.getNow(null))
                        .isInstanceOfSatisfying(
                                LeaderResponse.AlreadyResolved.class,
                                refused -> assertThat(refused.earlier()).isEqualTo(recorded)));
        assertThat(transactionOf(resolve(id, "a", first, "anna")).resolutions()).containsExactly(recorded);
    }

    @Test
    @Tag("L17")
    void aResolutionThatItsLeaderHasLeftUnfinishedCanBeFinishedByAnotherOperator() {
        TransactionId id = commit(NAMED);
        var _ = resolve(id, "a", Outcome.ABORTED, "anna");
        fixture.applyNext();

        changeLeader();
        var response = resolve(id, "a", Outcome.ABORTED, "berta");
        fixture.applyAll();

        assertThat(transactionOf(response).resolutions())
                .extracting(Transaction.Resolution::operator)
                .containsExactly("berta");
    }
}
