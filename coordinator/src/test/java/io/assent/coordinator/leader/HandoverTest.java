package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.assertLeaderChanged;
import static io.assent.coordinator.leader.LeaderFixture.assertOverloaded;
import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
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

/**
 * Tests that a planned leadership transfer does not abort open transactions. The leader first drains: it holds new
 * begin requests, waits for open transactions, and passes the remaining ones on to the next leader through the log.
 */
class HandoverTest {

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration GRACE = Duration.ofSeconds(1);
    private static final Duration MOMENT = Duration.ofMillis(50);

    private LeaderFixture fixture = createFixture(IntentLog.PREPARE);

    private static LeaderFixture createFixture(IntentLog intent) {
        RuntimeLimits limits = new RuntimeLimits(1_000, 1_000, 100, 10, 100, 100, Duration.ofHours(1), DRAIN_TIMEOUT);
        LeaderFixture fixture = new LeaderFixture(limits, intent, Duration.ZERO);
        fixture.log.transfer = new CompletableFuture<>();
        fixture.runIteration();
        fixture.applyAll();
        return fixture;
    }

    private void transfer() {
        fixture.leader.handover().transferTo("n2"::equals);
        fixture.runIteration();
    }

    /** Lets the time pass, and then lets the log apply everything that the leader has submitted. */
    private void settle(Duration time) {
        fixture.advanceTime(time);
        fixture.advanceTime(MOMENT);
        fixture.applyAll();
        fixture.advanceTime(MOMENT);
    }

    private void failTransfer() {
        fixture.log.transfer.complete(null);
        fixture.log.transfer = new CompletableFuture<>();
        fixture.runIteration();
    }

    private void elect(long term) {
        fixture.electNewLeader(term);
        settle(MOMENT);
    }

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderResponse> response =
                fixture.requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        settle(MOMENT);
        return transactionOf(response).id();
    }

    private Outcome commitWithoutBranches(TransactionId id) {
        CompletableFuture<LeaderResponse> response = fixture.commit(id);
        settle(MOMENT);
        return transactionOf(response).outcome();
    }

    @Test
    void anIdleLeaderTransfersImmediately() {
        transfer();

        assertThat(fixture.log.transferCount).isOne();
        assertThat(fixture.log.transferTargets).accepts("n2").rejects("n3");
    }

    @ParameterizedTest
    @EnumSource
    void aTransferWaitsForOpenTransactionsAndHoldsNewBeginsUntilTheLeaderChanges(Protocol protocol) {
        TransactionId open = begin(protocol);

        transfer();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();
        settle(MOMENT);

        assertThat(fixture.log.transferCount).isZero();
        assertThat(commitWithoutBranches(open)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isOne();
        assertThat(held).isNotDone();
        elect(2);
        assertLeaderChanged(held);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO_PHASE", "THREE_PHASE"})
    void aLongTransactionIsPassedOnAndCommitsAtTheNextLeader(Protocol protocol) {
        TransactionId id = begin(protocol);

        transfer();
        fixture.advanceTime(GRACE);
        fixture.advanceTime(MOMENT);
        assertThat(fixture.log.transferCount).as("before the record is applied").isZero();
        settle(MOMENT);
        assertThat(fixture.log.transferCount).isOne();

        assertLeaderChanged(fixture.commit(id, member("bank-a")));
        assertLeaderChanged(fixture.enlist(id, Member.of("bank-a", LeaderFixture.ENDPOINT)));
        assertThat(fixture.takeSentMessages()).isEmpty();
        elect(2);
        assertThat(commitWithoutBranches(id)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void aTransactionAwaitingVotesAtTheDrainTimeoutCommitsAtTheNextLeaderEvenWithoutAnIntentLog() {
        fixture = createFixture(IntentLog.OFF);
        TransactionId id = fixture.begin();
        assertThat(fixture.commit(id, member("bank-a"), member("bank-b"))).isNotDone();

        transfer();
        settle(GRACE);
        assertThat(fixture.log.transferCount).isZero();
        settle(DRAIN_TIMEOUT);
        assertThat(fixture.log.transferCount).isOne();

        elect(2);
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.applyAll();
        assertThat(fixture.reader().outcome(id).status()).isEqualTo(OutcomeReader.Status.COMMITTED);
    }

    @Test
    void anOpenPaxosCommitTransactionDelaysTheTransferUntilTheDrainTimeout() {
        begin(Protocol.PAXOS_COMMIT);

        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        assertThat(fixture.log.transferCount).isZero();

        settle(GRACE);
        assertThat(fixture.log.transferCount).isOne();
    }

    @Test
    void aSlowTransactionPostponesTheTransferWithoutBlockingNewTransactions() {
        TransactionId slow = begin(Protocol.PAXOS_COMMIT);
        transfer();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();

        settle(Duration.ofMillis(400));
        assertThat(commitWithoutBranches(transactionOf(held).id())).isEqualTo(Outcome.COMMITTED);
        settle(GRACE);
        assertThat(commitWithoutBranches(fixture.begin())).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isZero();

        assertThat(commitWithoutBranches(slow)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isOne();
    }

    @Test
    void continuousSlowTransactionsBlockNewBeginsAfterTheDrainTimeoutAndStillCommit() {
        TransactionId first = begin(Protocol.PAXOS_COMMIT);
        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        TransactionId second = begin(Protocol.PAXOS_COMMIT);
        settle(GRACE);

        CompletableFuture<LeaderResponse> held = fixture.requestBegin();
        settle(GRACE);
        assertThat(held).isNotDone();
        assertThat(commitWithoutBranches(first)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isZero();

        assertThat(commitWithoutBranches(second)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isOne();
    }

    @Test
    void aShutdownBlocksNewTransactionsEvenWhileATransferIsPostponed() {
        begin(Protocol.PAXOS_COMMIT);
        transfer();
        settle(GRACE);

        fixture.leader.handover().stop();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();
        settle(GRACE);

        assertThat(held).isNotDone();
    }

    @Test
    @Tag("L9")
    void theNextLeaderNeverCommitsWithoutABranchThatWasEnlistedEarlier() {
        TransactionId id = fixture.begin();
        transactionOf(fixture.enlist(id, Member.of("bank-a", LeaderFixture.ENDPOINT)));

        transfer();
        settle(DRAIN_TIMEOUT.minus(GRACE));
        assertThat(fixture.log.transferCount).isZero();
        settle(GRACE);
        elect(2);

        CompletableFuture<LeaderResponse> response = fixture.commit(id, prepared("bank-b"));
        settle(MOMENT);
        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void aStalledLogDoesNotPreventTheLeadershipTransfer() {
        fixture.begin();

        transfer();
        fixture.advanceTime(GRACE);
        fixture.advanceTime(DRAIN_TIMEOUT);

        assertThat(fixture.log.transferCount).isOne();
    }

    @Test
    void afterAFailedTransferTheLeaderServesTheHeldRequests() {
        TransactionId passedOn = fixture.begin();
        transfer();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();
        fixture.requestBegin().cancel(false);
        settle(GRACE);

        failTransfer();

        assertThat(fixture.leader.table().ids())
                .containsExactlyInAnyOrder(passedOn, transactionOf(held).id());
        assertThat(commitWithoutBranches(passedOn)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    @Tag("L6")
    void theAbortOfAPassedOnTransactionIsLoggedBeforeItIsReported() {
        TransactionId id = fixture.begin();
        transfer();
        settle(GRACE);

        CompletableFuture<LeaderResponse> aborted = fixture.abort(id);

        assertThat(aborted).isNotDone();
        settle(MOMENT);
        assertThat(transactionOf(aborted).outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(fixture.log.state.open(id)).isNull();
    }

    @Test
    void ignoresATransferToAnUnresponsiveReplicaAndKeepsServing() {
        fixture.log.replicas = List.of(
                new Log.Replica("n1", "n1", Log.Role.LEADER, null, null),
                new Log.Replica("n2", "n2", Log.Role.UNKNOWN, null, null));

        transfer();

        transactionOf(fixture.requestBegin());
        assertThat(fixture.log.transferCount).isZero();
    }

    @Test
    void aLeaderWithoutAResponsiveFollowerStartsANewTermByTransferringToItself() {
        fixture.log.replicas = List.of(new Log.Replica("n1", "n1", Log.Role.LEADER, null, null));

        fixture.leader.handover().renewTerm();
        fixture.runIteration();

        assertThat(fixture.log.transferTargets).accepts("n1");
    }

    @Test
    void aStoppingLeaderWithoutASuccessorBeginsNothingAndKeepsItsTransactionsForTheRestart() {
        TransactionId id = fixture.begin();
        fixture.leader.handover().stop();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();
        settle(GRACE);
        assertThat(fixture.log.transferTargets).accepts("n2").rejects("n1");

        failTransfer();

        assertThat(fixture.leader.handover().isStopped()).isTrue();
        assertLeaderChanged(held);
        assertLeaderChanged(fixture.requestBegin());
        elect(2);
        assertThat(commitWithoutBranches(id)).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void theLeaderStartsANewTermWhenHalfOfTheSequenceIsUsed() {
        Sequences.skipTo(fixture.leader.table(), fixture.log.state, (1L << 31) - 2);
        assertThat(commitWithoutBranches(fixture.begin())).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isZero();

        TransactionId last = fixture.begin();
        CompletableFuture<LeaderResponse> held = fixture.requestBegin();

        assertThat(last.sequence()).isEqualTo(1L << 31);
        assertThat(commitWithoutBranches(last)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isOne();
        assertThat(fixture.log.transferTargets).accepts("n1", "n2");
        elect(2);
        assertLeaderChanged(held);
        assertThat(fixture.begin().sequence()).isZero();
    }

    @Test
    void atTheEndOfTheSequenceBeginsAreRejectedUntilANewTermStarts() {
        Sequences.skipTo(fixture.leader.table(), fixture.log.state, (1L << 32) - 2);
        fixture.runIteration();
        failTransfer();

        TransactionId last = fixture.begin();

        assertThat(last.sequence()).isEqualTo((1L << 32) - 1);
        assertOverloaded(fixture.requestBegin());
        assertThat(commitWithoutBranches(last)).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.log.transferCount).isOne();
        settle(Duration.ofMinutes(1));
        assertThat(fixture.log.transferCount).isEqualTo(2);
        elect(2);
        transactionOf(fixture.requestBegin());
        assertThat(fixture.reader().outcome(last).status()).isEqualTo(OutcomeReader.Status.COMMITTED);
    }
}
