package io.assent.coordinator.leader;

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
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a leader delivers COMMIT to the initiator's branch "own" in the commit response. */
@Tag("L11")
class InlineCommitsTest {

    private static final Duration TIMEOUT = Duration.ofMillis(InlineCommits.TIMEOUT_MILLIS);

    private final LeaderFixture fixture = LeaderFixture.founded();
    private TransactionId id = fixture.begin();
    private CompletableFuture<LeaderResponse> response;
    private int announcements;

    private static CommitMember branch(String name) {
        return new CommitMember(
                name, LeaderFixture.ENDPOINT, null, List.of(Protocol.values()), false, null, null, Vote.YES);
    }

    private void commit(boolean later) {
        response = fixture.submit(new Request.Commit(
                id,
                List.of(branch("own"), branch("other")),
                Group.Await.COMPLETION,
                new Group.InlineCommit("own", later, () -> announcements++),
                new CompletableFuture<>()));
    }

    /** Applies the decision, and returns the only message, which is for the other branch. */
    private Message decide() {
        fixture.applyAll();
        return takeOnlyCommitFor("other");
    }

    private Message takeOnlyCommitFor(String branch) {
        List<Message> sent = fixture.takeSentMessages();
        assertThat(sent)
                .hasOnlyElementsOfType(Message.Commit.class)
                .extracting(Message::branch)
                .containsExactly(branch);
        return sent.getFirst();
    }

    private void acknowledgeOwn() {
        var _ = fixture.submit(new Request.Acknowledge(id, "own", new CompletableFuture<>()));
    }

    private Transaction.State state() {
        return fixture.reader().show(id).state();
    }

    @Test
    void announcesTheCommitWhenTheDecisionIsAppliedAndSendsNoRequest() {
        commit(false);
        assertThat(announcements).isZero();

        Message other = decide();
        assertThat(announcements).isOne();
        fixture.acknowledge(other);
        assertThat(response).isNotDone();
        acknowledgeOwn();
        fixture.advanceTime(TIMEOUT);

        assertThat(transactionOf(response).state()).isEqualTo(Transaction.State.COMMITTED);
        assertThat(fixture.takeSentMessages()).isEmpty();
    }

    @Test
    void responseWaitsForTheOtherBranchButNotForADelayedAcknowledgement() {
        commit(true);
        Message other = decide();
        assertThat(response).isNotDone();

        fixture.advanceTime(Duration.ofMillis(7));
        fixture.acknowledge(other);
        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(state()).isEqualTo(Transaction.State.COMMITTING);

        fixture.advanceTime(Duration.ofMillis(90));
        acknowledgeOwn();
        assertThat(state()).isEqualTo(Transaction.State.COMMITTED);
        assertThat(fixture.commitLatencies).containsExactly(Duration.ofMillis(7));
    }

    @Test
    void earlyResponseReportsTheHeuristicOutcomeOfAnotherBranchOnceItIsLogged() {
        commit(true);
        fixture.reply(decide(), new Reply.Heuristic(id, "other", HeuristicKind.ROLLBACK));
        assertThat(response).isNotDone();

        fixture.advanceTime(Duration.ofMillis(200));
        fixture.applyAll();
        assertThat(transactionOf(response).heuristics()).hasSize(1);
    }

    @Test
    void sendsCommitWithoutAnAcknowledgementAndWithdrawsItAfterALateOne() {
        commit(true);
        fixture.acknowledge(decide());
        assertThat(fixture.leader().millisUntilNextTask()).isLessThanOrEqualTo(TIMEOUT.toMillis());

        fixture.advanceTime(TIMEOUT);
        Message own = takeOnlyCommitFor("own");
        acknowledgeOwn();

        assertThat(fixture.delivery.withdrawnMessages).containsExactly(own);
        assertThat(state()).isEqualTo(Transaction.State.COMMITTED);
    }

    @Test
    void repeatedRequestSendsCommitAtOnceAndWaitsForItsReply() {
        commit(true);
        fixture.acknowledge(decide());

        commit(true);
        Message own = takeOnlyCommitFor("own");
        assertThat(response).isNotDone();
        fixture.acknowledge(own);

        assertThat(transactionOf(response).state()).isEqualTo(Transaction.State.COMMITTED);
        assertThat(announcements).isOne();
    }

    @Test
    void sendsCommitAtOnceIfTheCallerHasStoppedWaiting() {
        commit(true);
        response.cancel(false);
        fixture.applyAll();

        assertThat(fixture.takeSentMessages()).extracting(Message::branch).containsExactlyInAnyOrder("own", "other");
        assertThat(announcements).isZero();
    }

    @Test
    void newLeaderSendsCommitToBothBranches() {
        commit(true);
        decide();
        fixture.electNewLeader(2);

        LeaderFixture.assertLeaderChanged(response);
        assertThat(fixture.takeSentMessages()).extracting(Message::branch).containsExactlyInAnyOrder("own", "other");
    }

    @Test
    void ignoresAnAcknowledgementBeforeTheDecision() {
        response = fixture.commit(id, prepared("own"));
        acknowledgeOwn();
        fixture.applyAll();

        takeOnlyCommitFor("own");
        assertThat(response).isNotDone();
    }

    @Test
    void threePhaseCommitAnnouncesOnlyAfterBothBranchesHavePreCommitted() {
        id = fixture.begin(Protocol.THREE_PHASE);
        commit(true);
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.applyAll();
        List<Message> preCommits = fixture.takeSentMessages();
        assertThat(preCommits).hasSize(2).hasOnlyElementsOfType(Message.PreCommit.class);
        acknowledgeOwn();
        assertThat(announcements).isZero();

        preCommits.forEach(fixture::acknowledge);
        takeOnlyCommitFor("other");
        assertThat(announcements).isOne();
    }
}
