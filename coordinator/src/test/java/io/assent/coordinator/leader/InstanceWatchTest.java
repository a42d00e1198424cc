package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what a leader does when the endpoint of a branch accepts no connections, long before the deadline. */
@Tag("L13")
class InstanceWatchTest {

    private static final String ENDPOINT = "http://127.0.0.1:1/instance";
    private static final String PROBLEM = "It accepts no connection.";
    private static final Member OPEN =
            new Member("a", ENDPOINT, "http://127.0.0.1:1/any", List.of(Protocol.values()), true, "token", 1, null);
    private static final CommitMember HEALTHY =
            new CommitMember("b", LeaderFixture.ENDPOINT, null, List.of(Protocol.values()), false, "token", 1, null);

    private final LeaderFixture fixture = LeaderFixture.founded();

    private TransactionId beginWith(Protocol protocol, Member member) {
        CompletableFuture<LeaderResponse> response =
                fixture.requestBegin(new Group.Begin(protocol, 3_600_000, Transaction.Description.NONE, null, null));
        fixture.runUntilIdle();
        TransactionId id = transactionOf(response).id();
        assertThat(fixture.enlist(id, member)).isDone();
        return id;
    }

    private void commit(TransactionId id, CommitMember... branches) {
        var _ = fixture.commit(id, branches);
        fixture.runUntilIdle();
    }

    private void loseInstance() {
        fixture.takeSentMessages();
        fixture.delivery.lostEndpoints.put(ENDPOINT, PROBLEM);
        fixture.runFor(Duration.ofSeconds(2));
    }

    private void replyToInquiry(TransactionId id, boolean fence, BranchState state) {
        Message inquiry = new Message.Inquire(id, "a", 1, fence, null);
        assertThat(fixture.takeSentMessages()).containsExactly(inquiry);
        fixture.reply(inquiry, new Reply.StateReported(id, "a", state, List.of()));
        fixture.runFor(Duration.ofSeconds(1));
    }

    private void assertAborted(TransactionId id) {
        AbortReason reason = fixture.reader().show(id).reason();
        assertThat(reason.code()).isEqualTo(AbortReason.Code.UNREACHABLE);
        assertThat(reason.branch()).isEqualTo("a");
        assertThat(reason.message()).endsWith(PROBLEM);
    }

    @ParameterizedTest
    @EnumSource
    void abortsWhenAnInstanceIsLostBeforeItVotes(Protocol protocol) {
        TransactionId id = beginWith(protocol, OPEN);
        commit(id, CommitMember.of(OPEN), HEALTHY);

        loseInstance();

        assertAborted(id);
        assertThat(fixture.takeSentMessages()).contains(new Message.Abort(id, "b", 1));
    }

    @ParameterizedTest
    @EnumSource
    void waitsForASlowMemberAndForALostOneWithoutAToken(Protocol protocol) {
        Member resolver = OPEN.withWork(null, 1);
        TransactionId id = beginWith(protocol, resolver);
        commit(id, CommitMember.of(resolver), HEALTHY);
        List<Message> prepares = fixture.takeSentMessages();

        loseInstance();
        fixture.runFor(Duration.ofSeconds(20));
        prepares.forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.runUntilIdle();

        assertThat(fixture.reader().show(id).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @ParameterizedTest
    @EnumSource
    void commitsWhenAnInstanceIsLostAfterItsVote(Protocol protocol) {
        TransactionId id = beginWith(protocol, OPEN);
        commit(id, CommitMember.of(OPEN), HEALTHY);
        List<Message> prepares = fixture.takeSentMessages();
        fixture.vote(prepares.getFirst(), Vote.YES);

        loseInstance();
        fixture.vote(prepares.getLast(), Vote.YES);
        fixture.runUntilIdle();

        assertThat(fixture.reader().show(id).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @ParameterizedTest
    @EnumSource(names = {"THREE_PHASE", "PAXOS_COMMIT"})
    void abortsAnActiveTransactionWhoseProtocolHasNoHandedOverVotes(Protocol protocol) {
        TransactionId id = beginWith(protocol, OPEN);

        loseInstance();

        assertAborted(id);
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_VOTED", "ABORTED"})
    void abortsAnActiveTransactionIfTheFallbackFindsNoPreparedBranch(BranchState state) {
        TransactionId id = beginWith(Protocol.TWO_PHASE, OPEN);

        loseInstance();
        replyToInquiry(id, false, state);

        assertAborted(id);
    }

    @ParameterizedTest
    @EnumSource(names = {"PREPARED", "UNKNOWN"})
    void commitsWithTheHandedOverVoteOfALostInstance(BranchState state) {
        TransactionId id = beginWith(Protocol.TWO_PHASE, OPEN);

        loseInstance();
        replyToInquiry(id, false, state);
        commit(id, CommitMember.of(OPEN.withVote(Vote.YES)));

        assertThat(fixture.reader().show(id).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void abortsAfterTheCommitRequestIfTheFallbackDoesNotReply() {
        TransactionId id = beginWith(Protocol.TWO_PHASE, OPEN);
        loseInstance();
        assertThat(fixture.reader().show(id).state()).isEqualTo(Transaction.State.ACTIVE);

        commit(id, CommitMember.of(OPEN), HEALTHY);
        fixture.runFor(Duration.ofSeconds(2));

        assertAborted(id);
        assertThat(fixture.delivery.withdrawnMessages).containsExactly(new Message.Inquire(id, "a", 1, false, null));
    }

    @ParameterizedTest
    @EnumSource
    void queriesTheOutcomeOfAOnePhaseCommitInsteadOfAborting(Outcome outcome) {
        TransactionId id = beginWith(Protocol.TWO_PHASE, OPEN);
        commit(id, CommitMember.of(OPEN));

        loseInstance();
        replyToInquiry(id, true, BranchState.valueOf(outcome.name()));

        assertThat(fixture.reader().show(id).outcome()).isEqualTo(outcome);
    }
}
