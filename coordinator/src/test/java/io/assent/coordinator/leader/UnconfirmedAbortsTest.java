package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.HeuristicOutcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a leader reports an aborted transaction for as long as one of its branches may hold locks. */
class UnconfirmedAbortsTest {

    private final LeaderFixture fixture = LeaderFixture.founded();

    private TransactionId abort(Protocol protocol, CommitMember... branches) {
        CompletableFuture<LeaderResponse> response =
                fixture.requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        fixture.runUntilIdle();
        TransactionId id = transactionOf(response).id();
        assertThat(fixture.abort(id, branches)).isDone();
        return id;
    }

    private void resolveAsAborted(TransactionId id, String participant) {
        CompletableFuture<LeaderResponse> response = fixture.resolve(id, participant, Outcome.ABORTED);
        assertThat(response).isNotDone();
        fixture.applyAll();
        transactionOf(response);
    }

    private List<TransactionId> reportedLater() {
        fixture.takeSentMessages();
        fixture.runFor(Duration.ofSeconds(30));
        return fixture.reader()
                .open()
                .filter(listed -> listed.situation().get().waitsFor() == Situation.Waits.ROLLBACKS)
                .map(ListedTransaction::id)
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void reportsABranchAndRepeatsItsAbortUntilItAcknowledges(Protocol protocol) {
        TransactionId id = abort(protocol, member("a"), member("b"));
        fixture.acknowledge(new Message.Abort(id, "a", 1));

        assertThat(reportedLater()).containsExactly(id);
        assertThat(fixture.takeSentMessages()).containsOnly(new Message.Abort(id, "b", 1));

        fixture.acknowledge(new Message.Abort(id, "b", 1));

        assertThat(reportedLater()).isEmpty();
        assertThat(fixture.takeSentMessages()).isEmpty();
        assertThat(fixture.reader().show(id).branches())
                .extracting(Transaction.Branch::state)
                .containsOnly(Transaction.BranchState.ABORTED);
    }

    @Test
    void theReportEndsWhenAnOperatorHasResolvedEveryBranchAsAborted() {
        TransactionId id = abort(Protocol.TWO_PHASE, member("a"), member("b"));
        assertThat(reportedLater()).containsExactly(id);

        resolveAsAborted(id, "a");
        assertThat(fixture.resolve(id, "b", Outcome.COMMITTED).join()).isInstanceOf(LeaderResponse.Rejected.class);
        assertThat(reportedLater()).containsExactly(id);

        resolveAsAborted(id, "b");
        assertThat(reportedLater()).isEmpty();
        assertThat(fixture.reader().timeline(id).events().getLast().detail()).startsWith("ABORTED by anna");
    }

    @Test
    void theReportOutlastsTheCacheOfRecentTransactionsUntilAHeuristicOutcomeReplacesIt() {
        TransactionId id = abort(Protocol.TWO_PHASE, member("a"));
        assertThat(reportedLater()).containsExactly(id);
        fixture.leader().table().clearRecent();
        assertThat(reportedLater()).containsExactly(id);

        fixture.reply(new Message.Abort(id, "a", 1), new Reply.Heuristic(id, "a", HeuristicKind.COMMIT));

        assertThat(reportedLater()).isEmpty();
        assertThat(fixture.reader()
                        .open()
                        .map(listed -> listed.situation().get().heuristics()))
                .containsExactly(List.of(new HeuristicOutcome("a", HeuristicKind.COMMIT, false)));
    }

    @Test
    void aNewLeaderKeepsTheOldestReportsOfAnEndpoint() {
        TransactionId oldest = abort(Protocol.TWO_PHASE, member("a"));
        fixture.runFor(Duration.ofSeconds(30));
        for (int i = 0; i < UnconfirmedAborts.MAX_PER_ENDPOINT; i++) {
            abort(Protocol.TWO_PHASE, member("a"));
        }
        fixture.runFor(Duration.ofSeconds(3));

        fixture.electNewLeader(2);

        assertThat(reportedLater()).hasSize(UnconfirmedAborts.MAX_PER_ENDPOINT).contains(oldest);
    }

    @Test
    void manyAbortsAtOneEndpointDoNotHideThoseAtAnother() {
        for (int i = 0; i < UnconfirmedAborts.MAX_PER_ENDPOINT; i++) {
            abort(Protocol.TWO_PHASE, member("a"));
        }
        TransactionId excess = abort(Protocol.TWO_PHASE, member("a"));
        TransactionId other = abort(Protocol.TWO_PHASE, CommitMember.of(Member.of("b", "http://127.0.0.1:1/b")));

        assertThat(reportedLater())
                .hasSize(UnconfirmedAborts.MAX_PER_ENDPOINT + 1)
                .contains(other)
                .doesNotContain(excess);
    }
}
