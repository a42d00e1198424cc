package io.assent.protocol.twophase;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorScript;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.states.Visits;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds the starting states, events and assertions of two-phase commit to {@link CoordinatorScript}. */
final class TwoPhaseScript extends CoordinatorScript<TwoPhaseScript> {

    static final TransactionId T = TestIds.born(5, 0);
    static final long BIRTH_TERM = 5;
    static final long DEADLINE = 30_000;
    static final Member A = Member.of("a", "http://a");
    static final Member B = Member.of("b", "http://b");

    private TwoPhaseScript(GroupState log, long term, Step first) {
        super(log, term, first);
    }

    /** Begins a transaction without an idempotency key or intent logging. Nothing is logged before its decision. */
    static TwoPhaseScript begun() {
        return begun(IntentLog.OFF);
    }

    static TwoPhaseScript begun(IntentLog intent) {
        return begun(origin(BIRTH_TERM, intent, null));
    }

    static TwoPhaseScript begunWithKey(String key) {
        return begun(origin(BIRTH_TERM, IntentLog.OFF, key));
    }

    private static TwoPhaseScript begun(Origin origin) {
        Step first = TwoPhaseCoordinator.begin(origin);
        Visits.begun(first);
        return new TwoPhaseScript(logFoundedIn(1), BIRTH_TERM, first);
    }

    /** Returns a transaction that has sent PREPARE to {@code a} and {@code b} and has logged nothing. */
    static TwoPhaseScript preparing() {
        return begun().enlist(A)
                .enlist(B)
                .commit()
                .expectActions("send PREPARE a", "send PREPARE b")
                .expectPhase(Phase.PREPARING);
    }

    /** Returns a transaction whose members both voted YES and whose decision is queued for the log. */
    static TwoPhaseScript deciding() {
        return preparing()
                .receiveVote("a", Vote.YES)
                .expectNoActions()
                .receiveVote("b", Vote.YES)
                .expectActions("log DECIDE")
                .expectPhase(Phase.DECIDING);
    }

    static TwoPhaseScript committing() {
        return deciding()
                .applyNextRecord()
                .expectActions("send COMMIT a", "send COMMIT b")
                .expectPhase(Phase.COMMITTING);
    }

    /** Applies the records in the birth term, then lets the leader of the given term take over. */
    static TwoPhaseScript takenOver(long term, LogRecord... records) {
        GroupState log = logFoundedIn(1);
        for (LogRecord record : records) {
            log.apply(record, BIRTH_TERM);
        }
        return takenOver(log, term);
    }

    /** Lets the leader of the next term take over. The queued records are lost. */
    TwoPhaseScript changeLeader() {
        return takenOver(log, term + 1);
    }

    private static TwoPhaseScript takenOver(GroupState log, long term) {
        log.advance(term);
        OpenTransaction found = open(log);
        Step first = TwoPhaseCoordinator.takeOver(found, origin(term, IntentLog.PREPARE, null));
        Visits.tookOver(found, first);
        return new TwoPhaseScript(log, term, first);
    }

    private static OpenTransaction open(GroupState log) {
        OpenTransaction open = log.open(T);
        assertThat(open).isNotNull();
        return open;
    }

    static Origin origin(long term, IntentLog intent, @Nullable String key) {
        return new Origin(T, term, intent, 1_000, DEADLINE, key, key == null ? null : "digest");
    }

    @Override
    protected TwoPhaseScript self() {
        return this;
    }

    /** Skips the check of the author's term, so that a late record reaches the fence of rule G1. */
    @Override
    protected ApplyResult applyOwnRecord(LogRecord record, long entryTerm) {
        return log.apply(record, entryTerm);
    }

    // Events

    /** Requests commit of exactly the given branches. */
    TwoPhaseScript commit(CommitMember... branches) {
        return on(new CoordinatorEvent.CommitRequested(List.of(branches)));
    }

    TwoPhaseScript commitEmptyList() {
        return on(new CoordinatorEvent.CommitRequested(List.of()));
    }

    TwoPhaseScript resolve(String participant, Outcome outcome) {
        return on(new CoordinatorEvent.Resolved(participant, outcome, "operator"));
    }

    /** Passes the transaction on before a planned change of leader. */
    TwoPhaseScript handOver() {
        Step logged = role().handOver();
        assertThat(logged).as("the step that passes the transaction on").isNotNull();
        return take(logged);
    }

    /** Fires the timer, with the delivery errors of the members that have not replied. */
    TwoPhaseScript fireTimer(Map<String, String> obstacles) {
        return on(new CoordinatorEvent.TimerFired(obstacles));
    }

    /** Delivers a reply to the given message, which another leader may have sent. */
    TwoPhaseScript receive(Message message, Reply reply) {
        return on(new CoordinatorEvent.Replied(message, reply));
    }

    TwoPhaseScript receiveVote(String participant, Vote vote) {
        return receive(new Reply.Voted(T, participant, vote, vote == Vote.NO ? "no money" : null));
    }

    TwoPhaseScript receiveAck(String participant) {
        return receive(new Reply.Acknowledged(T, participant));
    }

    TwoPhaseScript receiveHeuristic(String participant, HeuristicKind kind) {
        return receive(new Reply.Heuristic(T, participant, kind));
    }

    TwoPhaseScript receiveOutcome(String participant, Outcome outcome) {
        return receive(new Reply.OutcomeReported(T, participant, outcome));
    }

    TwoPhaseScript receiveState(String participant, BranchState state) {
        return receive(new Reply.StateReported(T, participant, state, List.of()));
    }

    /** Applies the newest queued record ahead of the others (rule G4). */
    TwoPhaseScript applyNewestRecord() {
        dispatched.addFirst(dispatched.removeLast());
        return applyNextRecord();
    }

    /** Returns the given result for the oldest queued record, without applying the record. */
    TwoPhaseScript receiveLogResult(ApplyResult result) {
        return on(new CoordinatorEvent.Applied(dispatched.remove(), result, log.open(T)));
    }

    // Assertions

    TwoPhaseScript expectAccepted() {
        assertThat(lastStep().rejection()).isNull();
        return this;
    }

    /** Asserts the messages that await a reply and would be retried. */
    TwoPhaseScript expectPendingMessages(String... messages) {
        assertThat(role().pendingMessages().stream()
                        .map(TwoPhaseScript::describe)
                        .toList())
                .containsExactly(messages);
        return this;
    }

    TwoPhaseScript expectNoPendingMessages() {
        return expectPendingMessages();
    }

    TwoPhaseScript expectMembers(Member... members) {
        assertThat(role().members()).containsExactly(members);
        return this;
    }

    TwoPhaseScript expectNoMembers() {
        return expectMembers();
    }

    /** Returns the message that the last step sent to the branch. */
    Message messageTo(String branch) {
        return lastStep().send().stream()
                .filter(message -> message.branch().equals(branch))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the only record that the last step logged. */
    LogRecord record() {
        assertThat(lastStep().append()).hasSize(1);
        return lastStep().append().get(0);
    }

    // Branches of a commit request

    static CommitMember byName(String participant) {
        return new CommitMember(participant, null, null, null, false, null, null, null);
    }

    static CommitMember withEndpoint(Member member) {
        return CommitMember.of(member);
    }
}
