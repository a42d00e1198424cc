package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.assertLeaderChanged;
import static io.assent.coordinator.leader.Stage.assertOverloaded;
import static io.assent.coordinator.leader.Stage.member;
import static io.assent.coordinator.leader.Stage.prepared;
import static io.assent.coordinator.leader.Stage.shown;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.state.OutcomeReader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how a leader drains before a planned change of term. */
class HandoverTest {

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration GRACE = Duration.ofSeconds(1);
    private static final Duration MOMENT = Duration.ofMillis(50);

    private Stage stage = createStage(IntentLog.PREPARE);

    private static Stage createStage(IntentLog intent) {
        RuntimeLimits limits = new RuntimeLimits(1_000, 1_000, 100, 10, 100, 100, Duration.ofHours(1), DRAIN_TIMEOUT);
        Stage stage = new Stage(limits, intent, Duration.ZERO);
        stage.log.transfer = new CompletableFuture<>();
        stage.turn();
        stage.applyAll();
        return stage;
    }

    private void transfer() {
        stage.leader.handover().transferTo("n2"::equals);
        stage.turn();
    }

    /** Lets the time pass, and then lets the log apply everything that the leader has submitted. */
    private void settle(Duration time) {
        stage.pass(time);
        stage.pass(MOMENT);
        stage.applyAll();
        stage.pass(MOMENT);
    }

    private void failTransfer() {
        stage.log.transfer.complete(null);
        stage.log.transfer = new CompletableFuture<>();
        stage.turn();
    }

    private void elect(long term) {
        stage.lead(term);
        settle(MOMENT);
    }

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderAnswer> response =
                stage.askToBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        settle(MOMENT);
        return shown(response).id();
    }

    private Outcome commitWithoutBranches(TransactionId id) {
        CompletableFuture<LeaderAnswer> response = stage.commit(id);
        settle(MOMENT);
        return shown(response).outcome();
    }

    @Test
    void anIdleLeaderTransfersImmediately() {
        transfer();

        assertThat(stage.log.handOvers).isOne();
        assertThat(stage.log.handedTo).accepts("n2").rejects("n3");
    }

    @ParameterizedTest
    @EnumSource
    void openTransactionsFinishFirstAndNewOnesGoToTheNextLeader(Protocol protocol) {
        TransactionId open = begin(protocol);

        transfer();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();
        settle(MOMENT);

        assertThat(stage.log.handOvers).isZero();
        assertThat(commitWithoutBranches(open)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isOne();
        assertThat(held).isNotDone();
        elect(2);
        assertLeaderChanged(held);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO_PHASE", "THREE_PHASE"})
    void aLongTransactionIsPassedOnAndCommitsAtTheNextLeader(Protocol protocol) {
        TransactionId id = begin(protocol);

        transfer();
        stage.pass(GRACE);
        stage.pass(MOMENT);
        assertThat(stage.log.handOvers).as("before the record is applied").isZero();
        settle(MOMENT);
        assertThat(stage.log.handOvers).isOne();

        assertLeaderChanged(stage.commit(id, member("bank-a")));
        assertLeaderChanged(stage.enlist(id, Member.of("bank-a", Stage.ENDPOINT)));
        assertThat(stage.sent()).isEmpty();
        elect(2);
        assertThat(commitWithoutBranches(id)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void aTransactionThatIsCollectingVotesIsPassedOnAtTheTimeoutEvenWithoutAnIntentLog() {
        stage = createStage(IntentLog.OFF);
        TransactionId id = stage.begin();
        assertThat(stage.commit(id, member("bank-a"), member("bank-b"))).isNotDone();

        transfer();
        settle(GRACE);
        assertThat(stage.log.handOvers).isZero();
        settle(DRAIN_TIMEOUT);
        assertThat(stage.log.handOvers).isOne();

        elect(2);
        stage.sent().forEach(prepare -> stage.vote(prepare, Vote.YES));
        stage.applyAll();
        assertThat(stage.reader().outcome(id).status()).isEqualTo(OutcomeReader.Status.COMMITTED);
    }

    @Test
    void aPaxosCommitTransactionIsAwaitedUntilTheTimeout() {
        begin(Protocol.PAXOS_COMMIT);

        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        assertThat(stage.log.handOvers).isZero();

        settle(GRACE);
        assertThat(stage.log.handOvers).isOne();
    }

    @Test
    void aSlowTransactionPostponesTheTransferWithoutHoldingTheOthers() {
        TransactionId slow = begin(Protocol.PAXOS_COMMIT);
        transfer();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();

        settle(Duration.ofMillis(400));
        assertThat(commitWithoutBranches(shown(held).id())).isEqualTo(Outcome.COMMITTED);
        settle(GRACE);
        assertThat(commitWithoutBranches(stage.begin())).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isZero();

        assertThat(commitWithoutBranches(slow)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isOne();
    }

    @Test
    void aLoadOfSlowTransactionsIsHeldAfterTheTimeoutAndNoneIsAbandoned() {
        TransactionId first = begin(Protocol.PAXOS_COMMIT);
        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        TransactionId second = begin(Protocol.PAXOS_COMMIT);
        settle(GRACE);

        CompletableFuture<LeaderAnswer> held = stage.askToBegin();
        settle(GRACE);
        assertThat(held).isNotDone();
        assertThat(commitWithoutBranches(first)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isZero();

        assertThat(commitWithoutBranches(second)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isOne();
    }

    @Test
    void aShutdownEndsAPostponement() {
        begin(Protocol.PAXOS_COMMIT);
        transfer();
        settle(GRACE);

        stage.leader.handover().stop();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();
        settle(GRACE);

        assertThat(held).isNotDone();
    }

    @Test
    @Tag("L9")
    void theNextLeaderNeverCommitsWithoutABranchThatWasEnlistedEarlier() {
        TransactionId id = stage.begin();
        shown(stage.enlist(id, Member.of("bank-a", Stage.ENDPOINT)));

        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        assertThat(stage.log.handOvers).isZero();
        settle(GRACE);
        elect(2);

        CompletableFuture<LeaderAnswer> response = stage.commit(id, prepared("bank-b"));
        settle(MOMENT);
        assertThat(shown(response).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void aLogThatAppliesNothingDoesNotPreventTheTransfer() {
        stage.begin();

        transfer();
        stage.pass(GRACE);
        stage.pass(DRAIN_TIMEOUT);

        assertThat(stage.log.handOvers).isOne();
    }

    @Test
    void afterAFailedTransferTheLeaderServesTheHeldRequests() {
        TransactionId passedOn = stage.begin();
        transfer();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();
        stage.askToBegin().cancel(false);
        settle(GRACE);

        failTransfer();

        assertThat(stage.leader.table().ids())
                .containsExactlyInAnyOrder(passedOn, shown(held).id());
        assertThat(commitWithoutBranches(passedOn)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    @Tag("L6")
    void theAbortOfAPassedOnTransactionIsLoggedBeforeItIsReported() {
        TransactionId id = stage.begin();
        transfer();
        settle(GRACE);

        CompletableFuture<LeaderAnswer> aborted = stage.abort(id);

        assertThat(aborted).isNotDone();
        settle(MOMENT);
        assertThat(shown(aborted).outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(stage.log.state.open(id)).isNull();
    }

    @Test
    void aTransferToAnUnresponsiveReplicaHoldsNothing() {
        stage.log.replicas = List.of(
                new Log.Replica("n1", "n1", Log.Role.LEADER, null, null),
                new Log.Replica("n2", "n2", Log.Role.UNKNOWN, null, null));

        transfer();

        shown(stage.askToBegin());
        assertThat(stage.log.handOvers).isZero();
    }

    @Test
    void aLeaderWithoutAResponsiveFollowerStillRenewsItsTerm() {
        stage.log.replicas = List.of(new Log.Replica("n1", "n1", Log.Role.LEADER, null, null));

        stage.leader.handover().renewTerm();
        stage.turn();

        assertThat(stage.log.handedTo).accepts("n1");
    }

    @Test
    void aStoppingLeaderWithoutASuccessorBeginsNothingAndKeepsItsTransactionsForTheRestart() {
        TransactionId id = stage.begin();
        stage.leader.handover().stop();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();
        settle(GRACE);
        assertThat(stage.log.handedTo).accepts("n2").rejects("n1");

        failTransfer();

        assertThat(stage.leader.handover().isStopped()).isTrue();
        assertLeaderChanged(held);
        assertLeaderChanged(stage.askToBegin());
        elect(2);
        assertThat(commitWithoutBranches(id)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void theLeaderStartsANewTermWhenHalfOfTheSequenceIsUsed() {
        Sequences.skipTo(stage.leader.table(), stage.log.state, (1L << 31) - 2);
        assertThat(commitWithoutBranches(stage.begin())).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isZero();

        TransactionId last = stage.begin();
        CompletableFuture<LeaderAnswer> held = stage.askToBegin();

        assertThat(last.sequence()).isEqualTo(1L << 31);
        assertThat(commitWithoutBranches(last)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isOne();
        assertThat(stage.log.handedTo).accepts("n1", "n2");
        elect(2);
        assertLeaderChanged(held);
        assertThat(stage.begin().sequence()).isZero();
    }

    @Test
    void atTheEndOfTheSequenceBeginsAreRejectedUntilANewTermStarts() {
        Sequences.skipTo(stage.leader.table(), stage.log.state, (1L << 32) - 2);
        stage.turn();
        failTransfer();

        TransactionId last = stage.begin();

        assertThat(last.sequence()).isEqualTo((1L << 32) - 1);
        assertOverloaded(stage.askToBegin());
        assertThat(commitWithoutBranches(last)).isEqualTo(Outcome.COMMITTED);
        assertThat(stage.log.handOvers).isOne();
        settle(Duration.ofMinutes(1));
        assertThat(stage.log.handOvers).isEqualTo(2);
        elect(2);
        shown(stage.askToBegin());
        assertThat(stage.reader().outcome(last).status()).isEqualTo(OutcomeReader.Status.COMMITTED);
    }
}
