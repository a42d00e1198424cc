package io.assent.protocol.threephase;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.coordinator.Timer;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.TransactionStatus;
import io.assent.protocol.states.Visits;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the coordinator behavior that three-phase commit adds to two-phase commit (section 2 of the rules). */
@Tag("2")
@Tag("V")
class ThreePhaseCoordinatorTest {

    private static final long TERM = 5;
    private static final TransactionId T = TransactionId.issue(
            new TransactionId.Birth(0, 77, TERM, 0),
            Protocol.THREE_PHASE,
            1,
            new IncarnationKey(new byte[IncarnationKey.LENGTH]));

    private static final Member A = member("a");
    private static final Member B = member("b");

    private CoordinatorRole role = begin();
    private Step last = new Step(role, List.of(), List.of(), null);

    private static Member member(String name) {
        return new Member(
                name,
                "http://" + name,
                null,
                List.of(Protocol.TWO_PHASE, Protocol.THREE_PHASE),
                true,
                null,
                null,
                null);
    }

    private static Origin origin(long term) {
        return new Origin(T, term, IntentLog.OFF, 1_000, 30_000, null, null);
    }

    private static CoordinatorRole begin() {
        Step first = ThreePhaseCoordinator.begin(origin(TERM));
        Visits.begun(first);
        return first.next();
    }

    private ThreePhaseCoordinatorTest on(CoordinatorEvent event) {
        last = role.on(event, 20_000);
        Visits.step(role, event, last);
        role = last.next();
        return this;
    }

    private ThreePhaseCoordinatorTest receiveVote(String participant, Vote vote) {
        return receiveReply("PREPARE", participant, new Reply.Voted(T, participant, vote, null));
    }

    private ThreePhaseCoordinatorTest receiveAck(String type, String participant) {
        return receiveReply(type, participant, new Reply.Acknowledged(T, participant));
    }

    private ThreePhaseCoordinatorTest receiveReply(String type, String participant, Reply reply) {
        Message sent = role.pendingMessages().stream()
                .filter(message -> name(message).equals(type + " " + participant))
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError(type + " is not pending for " + participant + ": " + pendingMessages()));
        return on(new CoordinatorEvent.Replied(sent, reply));
    }

    private List<String> pendingMessages() {
        return role.pendingMessages().stream()
                .map(ThreePhaseCoordinatorTest::name)
                .toList();
    }

    private List<String> sent() {
        return last.send().stream().map(ThreePhaseCoordinatorTest::name).toList();
    }

    private static String name(Message message) {
        return switch (message) {
                    case Message.Prepare m -> "PREPARE ";
                    case Message.PreCommit m -> "PRE_COMMIT ";
                    case Message.Commit m -> "COMMIT ";
                    case Message.CommitOnePhase m -> "COMMIT_ONE_PHASE ";
                    case Message.Abort m -> "ABORT ";
                    case Message.Inquire m -> "INQUIRE ";
                }
                + message.branch();
    }

    private ThreePhaseCoordinatorTest preparing() {
        on(new CoordinatorEvent.Enlisted(A)).on(new CoordinatorEvent.Enlisted(B));
        return on(new CoordinatorEvent.CommitRequested(null));
    }

    private ThreePhaseCoordinatorTest deciding() {
        return preparing().receiveVote("a", Vote.YES).receiveVote("b", Vote.YES);
    }

    private ThreePhaseCoordinatorTest preCommitting() {
        deciding();
        return on(new CoordinatorEvent.Applied(last.append().get(0), Known.COMMITTED, null));
    }

    @Test
    void sendsPreCommitOnlyAfterTheDecisionIsLogged_L6() {
        deciding();
        assertThat(last.append()).singleElement().isInstanceOf(LogRecord.Decided.class);
        assertThat(pendingMessages()).isEmpty();
        on(new CoordinatorEvent.Applied(last.append().get(0), Known.COMMITTED, null));
        assertThat(sent()).containsExactly("PRE_COMMIT a", "PRE_COMMIT b");
        assertThat(role.phase()).isEqualTo(Phase.PRE_COMMITTING);
        assertThat(role.outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void sendsCommitWhenAllMembersHavePreCommitted_V() {
        preCommitting().receiveAck("PRE_COMMIT", "a");
        assertThat(sent()).isEmpty();
        assertThat(pendingMessages()).containsExactly("PRE_COMMIT b");
        assertThat(role.hasPreCommitted("a")).isTrue();
        receiveAck("PRE_COMMIT", "b");
        assertThat(sent()).containsExactly("COMMIT a", "COMMIT b");
        assertThat(role.phase()).isEqualTo(Phase.COMMITTING);
    }

    @Test
    void preCommitTimeoutSendsCommitOnlyToMembersThatHavePreCommitted() {
        preCommitting().receiveAck("PRE_COMMIT", "a");
        assertThat(role.timer()).isEqualTo(Timer.PRE_COMMIT_NOTICE);
        on(new CoordinatorEvent.TimerFired());
        assertThat(sent()).containsExactly("COMMIT a");
        assertThat(pendingMessages()).containsExactly("COMMIT a", "PRE_COMMIT b");
        assertThat(role.phase()).isEqualTo(Phase.COMMITTING);
        receiveAck("COMMIT", "a").receiveAck("PRE_COMMIT", "b");
        assertThat(sent()).containsExactly("COMMIT b");
        receiveAck("COMMIT", "b");
        assertThat(role.phase()).isEqualTo(Phase.COMMITTED);
    }

    @Test
    void sendsPrepareEvenIfTheCommitRequestIncludesAYesVote() {
        CommitMember early = new CommitMember("a", "http://a", null, A.protocols(), true, "k", 1, Vote.YES);
        on(new CoordinatorEvent.CommitRequested(List.of(early)));
        assertThat(sent()).containsExactly("PREPARE a");
        assertThat(role.phase()).isEqualTo(Phase.PREPARING);
    }

    @Test
    void abortsWhenTheCommitRequestIncludesANoVote() {
        CommitMember early = new CommitMember("a", "http://a", null, A.protocols(), true, "k", 1, Vote.NO);
        on(new CoordinatorEvent.CommitRequested(List.of(early)));
        assertThat(role.outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void sendsPreCommitToAMemberThatVotedReadOnly() {
        preparing().receiveVote("a", Vote.READ_ONLY).receiveVote("b", Vote.YES);
        on(new CoordinatorEvent.Applied(last.append().get(0), Known.COMMITTED, null));
        assertThat(sent()).containsExactly("PRE_COMMIT a", "PRE_COMMIT b");
    }

    @Test
    void rejectsEnlistmentOfAParticipantWithoutThreePhaseSupport() {
        on(new CoordinatorEvent.Enlisted(Member.of("c", "http://c")));
        assertThat(last.rejection()).isEqualTo(RequestRefusal.UNSUPPORTED_PROTOCOL);
        assertThat(role.phase()).isEqualTo(Phase.ACTIVE);
    }

    @Test
    void emptyTransactionCommitsAsSoonAsItsDecisionIsLogged() {
        on(new CoordinatorEvent.CommitRequested(List.of()));
        on(new CoordinatorEvent.Applied(last.append().get(0), Known.COMMITTED, null));
        assertThat(role.phase()).isEqualTo(Phase.COMMITTED);
        assertThat(role.settled()).isTrue();
    }

    @Test
    void sendsAbortToUnenlistedBranchesListedInTheAbortRequest() {
        on(new CoordinatorEvent.Enlisted(A))
                .on(new CoordinatorEvent.AbortRequested(
                        AbortReason.of(AbortReason.Code.INITIATOR), List.of(CommitMember.of(B))));
        assertThat(sent()).containsExactly("ABORT a", "ABORT b");
    }

    @Test
    void rejectsAnAbortRequestAfterTheCommitDecision_L4() {
        preCommitting().on(new CoordinatorEvent.AbortRequested(AbortReason.of(AbortReason.Code.INITIATOR)));
        assertThat(last.rejection()).isEqualTo(RequestRefusal.ALREADY_COMMITTED);
    }

    @Test
    void operatorResolutionEndsTheWaitForAMembersPreCommit() {
        for (Outcome resolution : Outcome.values()) {
            role = begin();
            preCommitting()
                    .receiveAck("PRE_COMMIT", "a")
                    .on(new CoordinatorEvent.Resolved("b", resolution, "operator"));
            assertThat(sent()).containsExactly("COMMIT a");
            receiveAck("COMMIT", "a");
            assertThat(role.outcome()).isEqualTo(Outcome.COMMITTED);
            assertThat(pendingMessages()).isEmpty();
        }
        role = begin();
        preCommitting()
                .on(new CoordinatorEvent.Resolved("a", Outcome.COMMITTED, "operator"))
                .on(new CoordinatorEvent.Resolved("b", Outcome.COMMITTED, "operator"));
        assertThat(role.phase()).isEqualTo(Phase.COMMITTED);
    }

    @Test
    void ignoresAnAcknowledgementMeantForAnEarlierLeader_P5() {
        preCommitting();
        Message other = new Message.PreCommit(T, "a", TERM - 1, List.of(A, B));
        on(new CoordinatorEvent.Replied(other, new Reply.Acknowledged(T, "a")));
        assertThat(role.hasPreCommitted("a")).isFalse();
    }

    @Test
    void stopsSendingPreCommitWhenALaterLeaderOwnsTheTransaction_G5() {
        LogRecord.OfTransaction enrolled = origin(TERM).enrolled(List.of(A, B));
        preCommitting().on(new CoordinatorEvent.Applied(enrolled, new ApplyResult.OwnedBy(TERM + 1), null));
        assertThat(role.phase()).isEqualTo(Phase.DEPOSED);
        assertThat(pendingMessages()).isEmpty();
    }

    @Test
    void stopsSendingPreCommitWhenTheLogShowsTheTransactionFinishedOrExpired_L7() {
        List<TransactionStatus> ends =
                List.of(new TransactionStatus.Finished(Outcome.COMMITTED, List.of()), new TransactionStatus.Expired());
        for (TransactionStatus end : ends) {
            role = begin();
            preCommitting().on(new CoordinatorEvent.StatusRead(end));
            assertThat(role.outcome()).isEqualTo(Outcome.COMMITTED);
            assertThat(role.settled()).isTrue();
            assertThat(pendingMessages()).isEmpty();
        }
    }

    @Test
    void newLeaderSendsPreCommitToMembersThatHaveNotAcknowledged() {
        OpenTransaction found = new OpenTransaction(
                T,
                OpenTransaction.Phase.COMMITTED,
                TERM,
                List.of(A.withVote(Vote.YES), B.withVote(Vote.YES)),
                List.of(),
                1_000,
                30_000,
                20_000,
                List.of("a"),
                List.of());
        Step step = ThreePhaseCoordinator.takeOver(found, origin(TERM + 1));
        Visits.tookOver(found, step);
        assertThat(step.send()).extracting(ThreePhaseCoordinatorTest::name).containsExactly("PRE_COMMIT b");
        assertThat(step.next().phase()).isEqualTo(Phase.PRE_COMMITTING);
    }
}
