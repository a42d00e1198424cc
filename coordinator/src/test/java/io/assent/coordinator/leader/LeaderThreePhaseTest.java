package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when a leader responds in three-phase commit, and how long it waits for branches to pre-commit. */
@Tag("2")
class LeaderThreePhaseTest {

    /** How long the leader waits for a missing pre-commit before it commits the other members. */
    private static final Duration PRE_COMMIT_TIMEOUT = Duration.ofSeconds(5);

    private final LeaderFixture fixture = LeaderFixture.founded();
    private final TransactionId id = fixture.begin(Protocol.THREE_PHASE);

    private static CommitMember member(String participant) {
        return new CommitMember(
                participant,
                "http://127.0.0.1:1/branches",
                null,
                List.of(Protocol.TWO_PHASE, Protocol.THREE_PHASE),
                true,
                null,
                null,
                Vote.YES);
    }

    /** Requests a commit and lets both members vote YES, so that the leader sends PRE_COMMIT to both. */
    private CompletableFuture<LeaderResponse> commit(Group.Await await) {
        CompletableFuture<LeaderResponse> response = fixture.commit(id, await, member("a"), member("b"));
        List<Message> prepares = fixture.takeSentMessages();
        assertThat(prepares)
                .as("votes before PREPARE do not count")
                .hasOnlyElementsOfType(Message.Prepare.class)
                .hasSize(2);
        prepares.forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.applyAll();
        return response;
    }

    @Test
    void returnsTheDecisionOnceAllBranchesHavePreCommitted_V() {
        CompletableFuture<LeaderResponse> response = commit(Group.Await.DECISION);
        List<Message> preCommits = fixture.takeSentMessages();
        assertThat(preCommits).hasOnlyElementsOfType(Message.PreCommit.class).hasSize(2);

        fixture.acknowledge(preCommits.get(0));
        assertThat(response).isNotDone();
        assertThat(fixture.takeSentMessages()).isEmpty();
        fixture.acknowledge(preCommits.get(1));

        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(fixture.takeSentMessages())
                .hasOnlyElementsOfType(Message.Commit.class)
                .hasSize(2);
    }

    @Test
    void commitsTheOtherBranchesAfterWaitingFiveSecondsForAMissingPreCommit() {
        CompletableFuture<LeaderResponse> response = commit(Group.Await.DECISION);
        fixture.acknowledge(fixture.takeSentMessages().get(0));

        fixture.advanceTime(PRE_COMMIT_TIMEOUT.minusMillis(1));
        assertThat(response).isNotDone();
        fixture.advanceTime(Duration.ofMillis(1));

        assertThat(transactionOf(response).state()).isEqualTo(Transaction.State.COMMITTING);
        assertThat(fixture.takeSentMessages())
                .singleElement()
                .isInstanceOfSatisfying(
                        Message.Commit.class,
                        commit -> assertThat(commit.branch()).isEqualTo("a"));
    }

    @Test
    void reportsTheStateOfEachBranchDuringPreCommit() {
        var _ = commit(Group.Await.COMPLETION);
        fixture.acknowledge(fixture.takeSentMessages().get(0));

        Transaction transaction = fixture.reader().show(id);

        assertThat(transaction.state()).isEqualTo(Transaction.State.PRE_COMMITTING);
        assertThat(transaction.branches())
                .extracting(Transaction.Branch::state)
                .containsExactly(Transaction.BranchState.PRE_COMMITTED, Transaction.BranchState.PREPARED);
    }

    @Test
    void reportsCompletionOnceAllBranchesHaveAcknowledgedTheCommit() {
        CompletableFuture<LeaderResponse> response = commit(Group.Await.COMPLETION);
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        List<Message> commits = fixture.takeSentMessages();
        fixture.acknowledge(commits.get(0));
        assertThat(response).isNotDone();
        fixture.acknowledge(commits.get(1));

        assertThat(transactionOf(response).state()).isEqualTo(Transaction.State.COMMITTED);
    }

    @Test
    void aNewLeaderAlsoWaitsOnlyFiveSecondsForAMissingPreCommit() {
        var _ = commit(Group.Await.COMPLETION);
        fixture.takeSentMessages();
        fixture.electNewLeader(2);
        fixture.runIteration();
        fixture.acknowledge(fixture.takeSentMessages().get(0));
        assertThat(fixture.takeSentMessages()).isEmpty();

        fixture.advanceTime(PRE_COMMIT_TIMEOUT);

        assertThat(fixture.takeSentMessages()).singleElement().isInstanceOf(Message.Commit.class);
    }

    @Test
    void aNewLeaderResendsPreCommitToAllBranches() {
        var _ = commit(Group.Await.COMPLETION);
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        fixture.takeSentMessages();

        fixture.electNewLeader(2);
        fixture.runIteration();

        assertThat(fixture.takeSentMessages())
                .hasOnlyElementsOfType(Message.PreCommit.class)
                .hasSize(2);
    }
}
