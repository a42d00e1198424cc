package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.state.HeuristicOutcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that operators learn of a branch that has committed although they had resolved it. */
@Tag("L18")
class LeaderLateCommitTest {

    private static final HeuristicOutcome UNRESOLVED = new HeuristicOutcome("a", HeuristicKind.COMMIT, false);

    private final LeaderFixture fixture = LeaderFixture.founded();

    /** Commits a transaction whose only branch never acknowledges the outcome. */
    private TransactionId commit(Protocol protocol) {
        TransactionId id = fixture.begin(protocol);
        var _ = fixture.commit(
                id, new CommitMember("a", "http://127.0.0.1:1/a", null, List.of(protocol), true, null, null, Vote.YES));
        fixture.runUntilIdle();
        fixture.takeSentMessages().stream()
                .filter(Message.Prepare.class::isInstance)
                .forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.runUntilIdle();
        return id;
    }

    private Transaction resolve(TransactionId id, Outcome outcome) {
        var response = fixture.resolve(id, "a", outcome);
        fixture.runFor(Duration.ofSeconds(2));
        return transactionOf(response);
    }

    private CompletableFuture<LeaderResponse> submitReport(TransactionId id) {
        return fixture.submit(new Request.ReportLateCommit(id, "a", new CompletableFuture<>()));
    }

    private void report(TransactionId id) {
        var response = submitReport(id);
        fixture.runFor(Duration.ofSeconds(2));
        assertThat(response.getNow(null)).isInstanceOf(LeaderResponse.Barrier.class);
    }

    private void changeLeader() {
        fixture.electNewLeader(fixture.log.term + 1);
        fixture.runUntilIdle();
    }

    private List<HeuristicOutcome> listedHeuristics() {
        return fixture.reader()
                .open()
                .flatMap(listed -> listed.situation().get().heuristics().stream())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "TWO_PHASE, COMMITTED, false",
        "TWO_PHASE, ABORTED, false",
        "TWO_PHASE, ABORTED, true",
        "THREE_PHASE, COMMITTED, true",
        "THREE_PHASE, ABORTED, false"
    })
    void lateCommitOfAResolvedBranchIsListedUntilItIsResolvedAgain(Protocol protocol, Outcome first, boolean failover) {
        TransactionId id = commit(protocol);
        resolve(id, first);
        if (failover) {
            changeLeader();
        }

        report(id);
        report(id);
        assertThat(listedHeuristics()).containsExactly(UNRESOLVED);

        assertThat(resolve(id, Outcome.COMMITTED).heuristics())
                .containsExactly(new HeuristicOutcome("a", HeuristicKind.COMMIT, true));
        report(id);
        changeLeader();
        report(id);
        assertThat(fixture.log.state.open()).isEmpty();
    }

    @Test
    void lateCommitOfAnUnresolvedBranchChangesNothing() {
        TransactionId id = commit(Protocol.TWO_PHASE);

        report(id);

        assertThat(listedHeuristics()).isEmpty();
        assertThat(fixture.contradictions).isEmpty();
    }

    @Test
    void resolutionInFlightDoesNotHideALateCommit() {
        TransactionId id = commit(Protocol.TWO_PHASE);
        var response = submitReport(id);
        var _ = fixture.resolve(id, "a", Outcome.ABORTED);
        fixture.runFor(Duration.ofSeconds(2));
        LeaderFixture.assertLeaderChanged(response);

        report(id);
        changeLeader();

        assertThat(listedHeuristics()).containsExactly(UNRESOLVED);
    }

    @ParameterizedTest
    @CsvSource({"THREE_PHASE, 1", "TWO_PHASE, 0"})
    void lateCommitAfterTheExpiryIsAContradictionIfItNeededNoCoordinator(Protocol protocol, int expected) {
        TransactionId id = commit(protocol);
        resolve(id, Outcome.COMMITTED);
        for (int i = 0; i < 4; i++) {
            fixture.advanceTime(LeaderFixture.LIMITS.retention());
            fixture.runFor(Duration.ofSeconds(2));
        }
        assertThat(fixture.log.state.horizon().covers(id)).isTrue();

        report(id);

        assertThat(fixture.contradictions).hasSize(expected);
    }
}
