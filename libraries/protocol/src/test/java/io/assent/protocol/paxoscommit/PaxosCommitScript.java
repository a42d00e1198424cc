package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.B;
import static io.assent.protocol.paxoscommit.PaxosFixtures.C;
import static io.assent.protocol.paxoscommit.PaxosFixtures.PARTICIPANTS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.THREE_ACCEPTORS;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorScript;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Reply;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.TransactionStatus;
import io.assent.protocol.states.Visits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds Paxos Commit to {@link CoordinatorScript}, with the real acceptors {@code A} (the leader's own), {@code B} and
 * {@code C}. The test chooses when an acceptor receives its requests, which are compared as text.
 */
final class PaxosCommitScript extends CoordinatorScript<PaxosCommitScript> {

    static final long TERM = 5;
    static final Member BANK_A = member("bank-a");
    static final Member BANK_B = member("bank-b");

    private static final AcceptorList ACCEPTORS = THREE_ACCEPTORS;
    private static final Place PLACE = new Place(ACCEPTORS, A, TestIds.KEY);

    private final Map<AcceptorId, Acceptor> acceptors = new TreeMap<>();

    private PaxosCommitScript(GroupState log, long term, Step first) {
        super(log, term, first);
        ACCEPTORS.acceptors().forEach(entry -> acceptors.put(entry.id(), new Acceptor(entry.id(), TestIds.GROUP)));
    }

    static Member member(String name) {
        return new Member(name, "http://" + name, null, List.of(Protocol.PAXOS_COMMIT), false, null, null, null);
    }

    private static Origin origin(long term, @Nullable String key) {
        return new Origin(T, term, IntentLog.OFF, 1_000, 30_000, key, key == null ? null : "digest");
    }

    // Starting states

    static PaxosCommitScript begun() {
        return begun((String) null);
    }

    static PaxosCommitScript begun(@Nullable String key) {
        Step first = PaxosCommitCoordinator.begin(origin(TERM, key), PLACE);
        Visits.begun(first);
        return new PaxosCommitScript(newLog(), TERM, first);
    }

    /** Returns a transaction that has sent PREPARE to both banks. */
    static PaxosCommitScript preparing() {
        return begun().enlist(BANK_A)
                .enlist(BANK_B)
                .commit()
                .expectActions("send PREPARE bank-a", "send PREPARE bank-b")
                .expectPhase(Phase.PREPARING);
    }

    /** Returns a transaction with two YES votes that no acceptor has received yet. */
    static PaxosCommitScript voted() {
        return preparing()
                .receiveVote(BANK_A, Vote.YES)
                .receiveVote(BANK_B, Vote.YES)
                .expectPhase(Phase.PREPARING);
    }

    static PaxosCommitScript committing() {
        return voted().exchangeWith(A)
                .expectPhase(Phase.PREPARING)
                .expectNoOutcome()
                .exchangeWith(B)
                .expectPhase(Phase.COMMITTING)
                .expectOutcome(Outcome.COMMITTED);
    }

    /** Returns a transaction that has received a NO vote and is reserving a round for its abort ballot. */
    static PaxosCommitScript reservingRound() {
        return preparing()
                .receiveVote(BANK_A, Vote.NO)
                .expectNoActions()
                .expectAcceptorRequests("reserve round 1")
                .expectPhase(Phase.DECIDING);
    }

    static PaxosCommitScript promising() {
        return reservingRound().exchangeWith(A).expectAcceptorRequests("promise ballot 3");
    }

    static PaxosCommitScript proposing() {
        return promising().exchangeWith(A).exchangeWith(B).expectAcceptorRequests("accept ballot 3: ABORTED");
    }

    static PaxosCommitScript aborting() {
        return proposing()
                .exchangeWith(A)
                .expectNoOutcome()
                .exchangeWith(C)
                .expectPhase(Phase.ABORTING)
                .expectOutcome(Outcome.ABORTED);
    }

    static List<PaxosCommitScript> whileBallotsAreOpen() {
        return List.of(preparing(), voted(), reservingRound(), promising(), proposing());
    }

    /** Applies the records in the birth term, then lets the next leader take over. */
    static PaxosCommitScript takenOver(LogRecord... records) {
        GroupState log = newLog();
        for (LogRecord record : records) {
            log.apply(record, TERM);
        }
        log.advance(TERM + 1);
        OpenTransaction found = log.open(T);
        assertThat(found).isNotNull();
        Step first = PaxosCommitCoordinator.takeOver(found, origin(TERM + 1, null), PLACE);
        Visits.tookOver(found, first);
        return new PaxosCommitScript(log, TERM + 1, first);
    }

    /** Returns a transaction that is not in the log, and that the next leader is recovering from the acceptors. */
    static PaxosCommitScript recovering() {
        GroupState log = newLog();
        log.advance(TERM + 1);
        Step first = PaxosCommitCoordinator.recover(origin(TERM + 1, null), PLACE);
        Visits.recovers(first);
        return new PaxosCommitScript(log, TERM + 1, first).expectPhase(Phase.DECIDING);
    }

    private static GroupState newLog() {
        GroupState state = logFoundedIn(TERM);
        state.apply(new LogRecord.Acceptors(ACCEPTORS), TERM);
        return state;
    }

    @Override
    protected PaxosCommitScript self() {
        return this;
    }

    /** A record has no effect in an entry of another term. */
    @Override
    protected ApplyResult applyOwnRecord(LogRecord record, long entryTerm) {
        return log.apply(List.of(record), term, entryTerm).get(0);
    }

    // Events

    PaxosCommitScript commit(Member... members) {
        return on(new CoordinatorEvent.CommitRequested(
                List.of(members).stream().map(CommitMember::of).toList()));
    }

    PaxosCommitScript resolve(Member member, Outcome outcome) {
        return on(new CoordinatorEvent.Resolved(member.participant(), outcome, "operator"));
    }

    PaxosCommitScript receiveVote(Member member, Vote vote) {
        return receive(new Reply.Voted(T, member.participant(), vote, null));
    }

    PaxosCommitScript receiveAck(Member member) {
        return receive(new Reply.Acknowledged(T, member.participant()));
    }

    PaxosCommitScript receiveHeuristic(Member member, HeuristicKind kind) {
        return receive(new Reply.Heuristic(T, member.participant(), kind));
    }

    /** Returns the given result for an earlier copy of the record, without changing the log. */
    PaxosCommitScript receiveLogResult(LogRecord.OfTransaction record, ApplyResult result) {
        return on(new CoordinatorEvent.Applied(record, result, log.open(T)));
    }

    PaxosCommitScript readLogStatus(TransactionStatus status) {
        return on(new CoordinatorEvent.StatusRead(status));
    }

    // Acceptors

    /** Delivers another proposer's requests to the acceptor. */
    PaxosCommitScript givenAcceptorReceived(AcceptorId acceptor, AcceptorRequest... requests) {
        for (AcceptorRequest request : requests) {
            callAcceptor(acceptor, request);
        }
        return this;
    }

    /** Delivers a participant's vote directly to the acceptors, without notifying the leader. */
    PaxosCommitScript voteDirectly(Member member, AcceptorId... by) {
        for (AcceptorId acceptor : by) {
            callAcceptor(acceptor, vote(member));
        }
        return this;
    }

    static AcceptorRequest vote(Member member) {
        return new AcceptorRequest.VoteBundle(T, PARTICIPANTS, List.of(member.participant()));
    }

    private AcceptorReply callAcceptor(AcceptorId acceptor, AcceptorRequest request) {
        return PaxosFixtures.reply(Objects.requireNonNull(acceptors.get(acceptor)), request);
    }

    /** Delivers the pending requests to the acceptor, and its replies to the leader. */
    PaxosCommitScript exchangeWith(AcceptorId acceptor) {
        for (AcceptorCall call : pendingCallsTo(acceptor)) {
            deliverReply(call, callAcceptor(acceptor, call.request()));
        }
        return this;
    }

    /** Delivers the pending requests to the acceptor, and returns the replies for the test to delay or drop. */
    List<CoordinatorEvent> sendAndHoldReplies(AcceptorId acceptor) {
        List<CoordinatorEvent> late = new ArrayList<>();
        for (AcceptorCall call : pendingCallsTo(acceptor)) {
            late.add(new CoordinatorEvent.ReplicaReplied(call, callAcceptor(acceptor, call.request())));
        }
        assertThat(late).as("requests pending for %s", acceptor).isNotEmpty();
        return late;
    }

    PaxosCommitScript receiveHeldReplies(List<CoordinatorEvent> late) {
        late.forEach(this::on);
        return this;
    }

    /** Delivers the given reply to the first request that is pending for the acceptor. */
    PaxosCommitScript receiveAcceptorReply(AcceptorId acceptor, AcceptorReply reply) {
        return deliverReply(pendingCallsTo(acceptor).get(0), reply);
    }

    private PaxosCommitScript deliverReply(AcceptorCall call, AcceptorReply reply) {
        return on(new CoordinatorEvent.ReplicaReplied(call, reply));
    }

    private List<AcceptorCall> pendingCallsTo(AcceptorId acceptor) {
        return role().pendingRequests().stream()
                .map(AcceptorCall.class::cast)
                .filter(call -> call.to().equals(acceptor))
                .toList();
    }

    /** Lets the leader continue in the ballot of a seal. */
    PaxosCommitScript underSeal(Ballot ballot) {
        PaxosCommitCoordinator before = role();
        Step step = before.underSeal(ballot);
        Visits.underSeal(before, step);
        return take(step);
    }

    // Assertions

    PaxosCommitScript expectAcceptorRequests(String... expected) {
        assertThat(role().pendingRequests().stream()
                        .map(PaxosCommitScript::describeRequest)
                        .distinct()
                        .toList())
                .containsExactly(expected);
        return this;
    }

    PaxosCommitScript expectNoAcceptorRequests() {
        return expectAcceptorRequests();
    }

    @Override
    public PaxosCommitCoordinator role() {
        return (PaxosCommitCoordinator) super.role();
    }

    private static String describeRequest(ReplicaRequest pending) {
        return switch (((AcceptorCall) pending).request()) {
            case AcceptorRequest.TakeRounds r -> "reserve round " + r.atLeast();
            case AcceptorRequest.Phase1a r -> "promise ballot " + r.ballot();
            case AcceptorRequest.Phase2a r ->
                "accept ballot " + r.ballot() + ": "
                        + (r.proposal().equals(Proposal.ABORT)
                                ? "ABORTED"
                                : r.proposal().branches().toString());
            case AcceptorRequest.VoteBundle r -> "accept votes of " + String.join(",", r.prepared());
            default -> throw new AssertionError("Unexpected request from a leader: " + pending);
        };
    }
}
