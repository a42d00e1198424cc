package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that every branch that the initiator lists receives ABORT, even if the branch never enlisted. */
class LeaderAbortTest {

    private final LeaderFixture fixture = LeaderFixture.founded();

    private List<String> takeMessageSummaries() {
        return fixture.takeSentMessages().stream()
                .map(message -> message.getClass().getSimpleName() + " " + message.branch())
                .toList();
    }

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderResponse> response =
                fixture.requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        fixture.runIteration();
        fixture.applyAll();
        return transactionOf(response).id();
    }

    private void settle() {
        for (int i = 0; i < 10; i++) {
            fixture.applyAll();
            fixture.runIteration();
        }
    }

    @ParameterizedTest
    @EnumSource
    void sendsAbortImmediatelyToEveryBranchInTheRequest(Protocol protocol) {
        TransactionId id = begin(protocol);

        Transaction aborted = transactionOf(fixture.abort(id, member("a"), member("b")));

        assertThat(takeMessageSummaries()).containsExactly("Abort a", "Abort b");
        assertThat(aborted.branches())
                .extracting(Transaction.Branch::participant)
                .containsExactly("a", "b");
    }

    @Test
    void aRepeatedAbortRequestSendsAbortToNewlyListedBranches() {
        TransactionId id = fixture.begin();
        var _ = fixture.abort(id);

        assertThat(transactionOf(fixture.abort(id, member("a"))).outcome()).isEqualTo(Outcome.ABORTED);

        assertThat(takeMessageSummaries()).containsExactly("Abort a");
    }

    @Test
    void doesNotResendAbortToABranchThatHasAcknowledged() {
        TransactionId id = fixture.begin();
        var _ = fixture.abort(id, member("a"), member("b"));
        fixture.takeSentMessages().forEach(fixture::acknowledge);

        var again = fixture.abort(id, member("a"), member("c"));

        assertThat(again).isDone();
        assertThat(takeMessageSummaries()).containsExactly("Abort c");
    }

    @Test
    void sendsAbortToBothEndpointsOfAParticipantThatIsListedTwice() {
        TransactionId id = fixture.begin();
        CommitMember elsewhere = CommitMember.of(Member.of("a", "http://127.0.0.1:1/elsewhere"));

        assertThat(fixture.abort(id, member("a"), elsewhere)).isDone();

        assertThat(takeMessageSummaries()).containsExactlyInAnyOrder("Abort a", "Abort a");
    }

    @ParameterizedTest
    @EnumSource
    void aNewLeaderSendsAbortToTheListedBranchesOfALostTransaction(Protocol protocol) {
        TransactionId id = begin(protocol);
        fixture.electNewLeader(2);

        CompletableFuture<LeaderResponse> aborted = fixture.abort(id, member("a"));
        settle();

        assertThat(transactionOf(aborted).reason())
                .extracting(AbortReason::code)
                .isEqualTo(AbortReason.Code.PRESUMED);
        assertThat(takeMessageSummaries()).containsExactly("Abort a");
    }

    @Test
    void aCommitRequestThatEndsInAnAbortSendsAbortToItsBranches() {
        TransactionId id = fixture.begin();
        fixture.advanceTime(Duration.ofSeconds(30));
        assertThat(transactionOf(fixture.commit(id, member("late"))).outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(takeMessageSummaries()).containsExactly("Abort late");

        TransactionId other = fixture.begin();
        var _ = fixture.enlist(other, Member.of("a", LeaderFixture.ENDPOINT));
        assertThat(transactionOf(fixture.commit(other, member("b"))).reason())
                .extracting(AbortReason::code)
                .isEqualTo(AbortReason.Code.BRANCH_MISMATCH);
        assertThat(takeMessageSummaries()).containsExactlyInAnyOrder("Abort a", "Abort b");
    }

    @Test
    void sendsNoAbortWhileACommitDecisionIsBeingLogged() {
        TransactionId id = fixture.begin();
        CompletableFuture<LeaderResponse> commit = fixture.commit(id, prepared("a"));

        CompletableFuture<LeaderResponse> abort = fixture.abort(id, member("a"), member("b"));
        assertThat(fixture.takeSentMessages()).isEmpty();
        fixture.applyAll();

        assertThat(transactionOf(abort).outcome()).isEqualTo(Outcome.COMMITTED);
        assertThat(commit).isNotDone();
        assertThat(takeMessageSummaries()).containsExactly("Commit a");
    }

    @Test
    void paxosCommitAlsoSendsAbortToABranchFirstListedAfterPrepare_Q8() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        var _ = fixture.commit(id, member("a"));
        assertThat(takeMessageSummaries()).containsExactly("Prepare a");

        CompletableFuture<LeaderResponse> abort = fixture.abort(id, member("a"), member("b"));
        settle();

        assertThat(transactionOf(abort).outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(takeMessageSummaries()).containsExactlyInAnyOrder("Abort a", "Abort b");
    }
}
