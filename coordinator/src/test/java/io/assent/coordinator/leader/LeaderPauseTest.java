package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.PauseRequest;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.pause.PauseQueue;
import io.assent.protocol.pause.PauseRefusal;
import io.assent.protocol.pause.PauseScope;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a leader pauses commits for a reader of the participants "a" and "b", both of which it has seen. */
class LeaderPauseTest {

    private static final Duration LIMIT = Duration.ofSeconds(1);
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);
    private static final LeaderResponse BROKEN = LeaderResponse.BrokenPause.LEADER_REPLACED;

    private final LeaderFixture fixture = LeaderFixture.founded();

    @BeforeEach
    void commitOnce() {
        var _ = commit(fixture.begin(), "a", "b");
        fixture.applyAll();
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        fixture.advanceTime(LIMIT);
        fixture.applyAll();
    }

    @AfterEach
    void closeStores() {
        fixture.acceptors.stores.values().forEach(AcceptorStore::close);
    }

    /** Requests a commit that brings all votes. */
    private CompletableFuture<LeaderResponse> commit(TransactionId id, String... participants) {
        return fixture.commit(
                id, Arrays.stream(participants).map(LeaderFixture::prepared).toArray(CommitMember[]::new));
    }

    private TransactionId decide(String... participants) {
        TransactionId id = fixture.begin();
        var _ = commit(id, participants);
        fixture.applyAll();
        return id;
    }

    private CompletableFuture<LeaderResponse> pause(long key, String... participants) {
        PauseScope scope = new PauseScope(participants.length == 0 ? Set.of("a", "b") : Set.of(participants));
        return fixture.submit(new Request.Pause(
                new Group.Pause(key, scope, LIMIT, MAX_WAIT, MAX_WAIT.plus(LIMIT)), new CompletableFuture<>()));
    }

    private CompletableFuture<LeaderResponse> end(long key) {
        return fixture.submit(new Request.EndPause(key, new CompletableFuture<>()));
    }

    private void runForMillis(int millis) {
        for (int passed = 0; passed < millis; passed += 50) {
            fixture.advanceTime(Duration.ofMillis(50));
            fixture.runUntilIdle();
        }
    }

    private Transaction.State stateOf(TransactionId id) {
        return fixture.reader().show(id).state();
    }

    private static void assertConfirmed(CompletableFuture<LeaderResponse> response) {
        assertThat(response).isCompletedWithValueMatching(LeaderResponse.Paused.class::isInstance);
    }

    private static void assertRefused(CompletableFuture<LeaderResponse> response, PauseRefusal refusal) {
        assertThat(response).isCompletedWithValue(new LeaderResponse.NotPaused(refusal));
    }

    @Test
    @Tag("C1")
    void holdsARepeatedCommitRequestUntilTheEndAndShowsThatOnceInTheTimeline() {
        assertConfirmed(pause(1));
        TransactionId id = decide("a", "c");
        CompletableFuture<LeaderResponse> repeated = commit(id, "a", "c");
        assertThat(stateOf(id)).isEqualTo(Transaction.State.ACTIVE);

        var _ = end(1);
        fixture.applyAll();
        fixture.takeSentMessages().forEach(fixture::acknowledge);

        assertThat(LeaderFixture.transactionOf(repeated).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.reader().timeline(id).events())
                .extracting(Timeline.Event::detail)
                .containsOnlyOnce(PauseDriver.HELD);
        assertThat(fixture.pauses).containsExactly("ENDED 0");
    }

    @Test
    @Tag("C8")
    void timeInOnePauseDoesNotMakeACommitTooOldForTheNext() {
        Duration held = LIMIT.multipliedBy(3).dividedBy(4);
        assertConfirmed(pause(1));
        decide("a", "c");
        fixture.advanceTime(held);
        var _ = end(1);
        fixture.applyAll();
        fixture.runFor(held);

        CompletableFuture<LeaderResponse> next = pause(2);
        runForMillis(100);

        assertThat(next).isNotDone();
    }

    @Test
    void commitLatencyIncludesTheTimeForWhichTheRequestWasHeld() {
        Duration held = LIMIT.dividedBy(2);
        assertConfirmed(pause(1));
        decide("a", "c");
        fixture.advanceTime(held);

        var _ = end(1);
        fixture.applyAll();
        fixture.takeSentMessages().forEach(fixture::acknowledge);

        assertThat(fixture.commitLatencies).endsWith(held);
    }

    @Test
    @Tag("C7")
    void resumesWhenTheTimeLeftInTheFirstGroupHasPassedAlthoughThePauseHadToWait() {
        Duration quarter = LIMIT.dividedBy(4);
        assertConfirmed(pause(1));
        fixture.advanceTime(quarter);
        var _ = end(1);
        Group.Pause late = new Group.Pause(2, PauseScope.ALL, LIMIT, MAX_WAIT, quarter.multipliedBy(2));
        CompletableFuture<LeaderResponse> pause = fixture.submit(new Request.Pause(late, new CompletableFuture<>()));

        fixture.advanceTime(quarter);
        TransactionId id = decide("a", "b");
        assertThat(pause)
                .isCompletedWithValueMatching(response ->
                        response instanceof LeaderResponse.Paused paused && paused.millisLeft() == quarter.toMillis());
        assertThat(stateOf(id)).isEqualTo(Transaction.State.ACTIVE);

        fixture.advanceTime(quarter);
        fixture.applyAll();
        assertThat(stateOf(id)).isEqualTo(Transaction.State.COMMITTING);
    }

    @Test
    @Tag("C1")
    void holdsNeitherASingleMemberNorOtherParticipantsNorAnAbort() {
        assertConfirmed(pause(1));
        TransactionId aborted = fixture.begin();
        CompletableFuture<LeaderResponse> held = commit(aborted, "a", "b");

        var _ = fixture.abort(aborted);

        assertThat(LeaderFixture.transactionOf(held).outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(stateOf(decide("a"))).isEqualTo(Transaction.State.COMMITTING);
        assertThat(stateOf(decide("c", "d"))).isEqualTo(Transaction.State.COMMITTING);
    }

    @Test
    @Tag("C2")
    void confirmsWhenTheNamedMembersOfEarlierCommitsHaveAcknowledged() {
        var _ = fixture.commit(fixture.begin(), member("a"), member("c"));
        CompletableFuture<LeaderResponse> pause = pause(1);
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.applyAll();
        Message commitOfA = fixture.takeSentMessages().getFirst();
        decide("b");
        assertThat(pause).isNotDone();

        fixture.acknowledge(commitOfA);

        assertConfirmed(pause);
    }

    @Test
    @Tag("C2")
    void sendsAWithheldInlineCommitAtOnce() {
        var _ = fixture.submit(new Request.Commit(
                fixture.begin(),
                List.of(LeaderFixture.prepared("a")),
                Group.Await.COMPLETION,
                new Group.InlineCommit("a", true, () -> {}),
                new CompletableFuture<>()));
        fixture.applyAll();
        assertThat(fixture.takeSentMessages()).isEmpty();

        CompletableFuture<LeaderResponse> pause = pause(1);
        assertThat(pause).isNotDone();
        fixture.takeSentMessages().forEach(fixture::acknowledge);

        assertConfirmed(pause);
    }

    @Test
    @Tag("C3")
    void aNewLeaderAwaitsTheCommitsInTheLog() {
        decide("a", "b");
        fixture.electNewLeader(2);

        CompletableFuture<LeaderResponse> pause = pause(1);
        assertThat(pause).isNotDone();
        fixture.takeSentMessages().forEach(fixture::acknowledge);

        assertConfirmed(pause);
    }

    private void electLeaderAfterATermWithAcceptors() {
        var _ = fixture.requestBegin(
                new Group.Begin(Protocol.PAXOS_COMMIT, 30_000, Transaction.Description.NONE, null, null));
        fixture.runUntilIdle();
        fixture.electNewLeader(2);
    }

    @Test
    @Tag("C3")
    void aNewLeaderAdvancesTheFloorEarlyAndHoldsNothingUntilThen() {
        electLeaderAfterATermWithAcceptors();

        CompletableFuture<LeaderResponse> pause = pause(1);
        assertThat(stateOf(decide("a", "b"))).isEqualTo(Transaction.State.COMMITTING);
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        assertThat(pause).isNotDone();
        fixture.runFor(Duration.ofSeconds(2));

        assertConfirmed(pause);
    }

    @Test
    @Tag("C3")
    void refusesIfTheFloorCannotPassEarlierAcceptors() {
        electLeaderAfterATermWithAcceptors();
        fixture.acceptors.unresponsive.addAll(fixture.acceptors.all.keySet());

        CompletableFuture<LeaderResponse> pause = pause(1);
        fixture.runFor(MAX_WAIT);

        assertRefused(pause, PauseRefusal.Plain.UNSETTLED);
    }

    @Test
    @Tag("C4")
    void resumesCommitsAtTheLimitWithoutTheReader() {
        assertConfirmed(pause(1));
        TransactionId id = decide("a", "b");

        fixture.runFor(LIMIT);

        assertThat(stateOf(id)).isEqualTo(Transaction.State.COMMITTING);
        assertThat(end(1)).isCompletedWithValue(LeaderResponse.BrokenPause.LIMIT_REACHED);
        assertThat(fixture.pauses).containsExactly("EXPIRED 1000");
    }

    @Test
    @Tag("C4")
    void aHandoverEndsThePauseSoThatHeldTransactionsFinish() {
        assertConfirmed(pause(1));
        TransactionId id = decide("a", "b");
        CompletableFuture<LeaderResponse> waiting = pause(2);

        fixture.leader.handover().transferTo("n2"::equals);
        fixture.runUntilIdle();

        assertThat(stateOf(id)).isEqualTo(Transaction.State.COMMITTING);
        assertThat(end(1)).isCompletedWithValue(BROKEN);
        LeaderFixture.assertLeaderChanged(waiting);
    }

    @Test
    @Tag("C4")
    void aDeposedLeaderSendsHeldRequestsToTheNextOne() {
        assertConfirmed(pause(1));
        CompletableFuture<LeaderResponse> held = commit(fixture.begin(), "a", "b");

        fixture.electNewLeader(2);

        LeaderFixture.assertLeaderChanged(held);
        assertThat(end(1)).isCompletedWithValue(BROKEN);
    }

    @Test
    @Tag("C5")
    void returnsTheTicketAtTheEndOnlyToItsReaderAndAfterALogEntry() {
        CompletableFuture<LeaderResponse> pause = pause(1);
        assertThat(end(2)).isCompletedWithValue(BROKEN);

        CompletableFuture<LeaderResponse> end = end(1);
        assertThat(end).isNotDone();
        fixture.applyAll();

        assertConfirmed(end);
        long ticket = ((LeaderResponse.Paused) pause.join()).ticket();
        assertThat(end).isCompletedWithValue(new LeaderResponse.Paused(ticket, 0));
    }

    @Test
    @Tag("C5")
    void thePauseIsBrokenIfTheEntryIsAppliedInALaterTerm() {
        assertConfirmed(pause(1));
        CompletableFuture<LeaderResponse> end = end(1);

        fixture.log.term = 3;
        fixture.applyAll();

        assertThat(end).isCompletedWithValue(BROKEN);
    }

    @Test
    @Tag("C7")
    void theNextReaderWaitsUntilCommitsHaveFlowedForAsLongAsTheyWereHeld() {
        assertConfirmed(pause(1));
        CompletableFuture<LeaderResponse> second = pause(2);
        fixture.advanceTime(Duration.ofMillis(300));
        var _ = end(1);

        fixture.advanceTime(Duration.ofMillis(299));
        assertThat(second).isNotDone();
        assertThat(fixture.leader.millisUntilNextTask()).isOne();
        fixture.advanceTime(Duration.ofMillis(1));

        assertConfirmed(second);
    }

    @Test
    @Tag("C7")
    void refusesAReaderIfTheQueueIsFullOrItsWaitTimeHasPassed() {
        assertConfirmed(pause(0));
        CompletableFuture<LeaderResponse> last = pause(1);
        for (int key = 2; key <= PauseQueue.MAX_WAITING; key++) {
            last = pause(key);
        }

        assertRefused(pause(-1), PauseRefusal.Plain.NO_TURN);
        assertThat(last).isNotDone();
        fixture.runFor(MAX_WAIT);
        assertRefused(last, PauseRefusal.Plain.NO_TURN);
    }

    @Test
    @Tag("C8")
    void refusesAtTheLimitAndThenWithoutHoldingWhileAnAcknowledgementIsMissing() {
        TransactionId id = decide("a", "b");
        CompletableFuture<LeaderResponse> first = pause(1);
        fixture.runFor(LIMIT.multipliedBy(2));
        CompletableFuture<LeaderResponse> second = pause(2);
        runForMillis(50);

        assertRefused(first, new PauseRefusal.Unfinished(id, List.of("a", "b"), 1000, List.of()));
        assertRefused(second, new PauseRefusal.Unfinished(id, List.of("a", "b"), 2050, List.of()));
        assertThat(fixture.pauses).containsExactly("REFUSED 1000");
    }

    @Test
    @Tag("C9")
    void confirmsOnceTheMembersReportTheirCommitsAndStillAwaitsTheirAcknowledgements() {
        TransactionId id = decide("a", "b");
        fixture.delivery.states.putAll(Map.of("a", BranchState.COMMITTED, "b", BranchState.PREPARED));
        CompletableFuture<LeaderResponse> pause = pause(1);
        runForMillis(200);
        assertThat(fixture.delivery.inquiries).isEmpty();

        runForMillis(300);
        assertThat(pause).isNotDone();
        fixture.delivery.states.put("b", BranchState.COMMITTED);
        runForMillis(300);

        assertConfirmed(pause);
        assertThat(stateOf(id)).isEqualTo(Transaction.State.COMMITTING);
        assertThat(fixture.delivery.inquiries)
                .filteredOn(inquiry -> inquiry.branch().equals("a"))
                .hasSize(1);
    }

    @Test
    @Tag("C9")
    void asksAboutABacklogOfOldCommitsBeforeItHoldsAnythingAndOnlyForAReader() {
        for (int i = 0; i < 250; i++) {
            decide("a", "b");
        }
        fixture.delivery.states.putAll(Map.of("a", BranchState.COMMITTED, "b", BranchState.COMMITTED));
        fixture.runFor(LIMIT.multipliedBy(2));
        assertThat(fixture.delivery.inquiries).isEmpty();

        CompletableFuture<LeaderResponse> pause = pause(1);
        assertThat(stateOf(decide("c", "a"))).isEqualTo(Transaction.State.COMMITTING);
        runForMillis(600);

        assertConfirmed(pause);
        assertThat(fixture.delivery.inquiries).hasSize(501);
    }

    @Test
    @Tag("C8")
    void hangingMemberDelaysOnlyTheFirstRefusalAndOnlyBriefly() {
        decide("a", "b");
        fixture.delivery.hanging = true;
        fixture.runFor(LIMIT.multipliedBy(2));

        CompletableFuture<LeaderResponse> first = pause(1);
        runForMillis(300);
        CompletableFuture<LeaderResponse> second = pause(2);

        for (CompletableFuture<LeaderResponse> response : List.of(first, second)) {
            assertThat(response)
                    .isCompletedWithValueMatching(
                            value -> value instanceof LeaderResponse.NotPaused(PauseRefusal.Unfinished _));
        }
    }

    @Test
    @Tag("C8")
    void refusalNamesTheAwaitedAndTheUnknownParticipantAndNoLimitThatCannotHelp() {
        TransactionId id = decide("c", "d");
        fixture.delivery.states.put("c", BranchState.COMMITTED);
        fixture.runFor(MAX_WAIT);

        CompletableFuture<LeaderResponse> pause = pause(1, "a", "misspelled");
        runForMillis(500);

        var refusal = (PauseRefusal.Unfinished) ((LeaderResponse.NotPaused) pause.join()).refusal();
        assertThat(refusal.describe(PauseRequest.MAX_LIMIT))
                .contains(id.toString(), "waits for d.", "the ID misspelled.", "A longer limit cannot help")
                .doesNotContain("Retry");
    }

    @Test
    @Tag("C8")
    void pausesAllParticipantsIfOneIsUnknown() {
        assertConfirmed(pause(1, "a", "misspelled"));

        assertThat(stateOf(decide("c", "d"))).isEqualTo(Transaction.State.ACTIVE);
    }
}
