package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how a leader sheds load and bounds its memory when its node is short of heap or disk space. */
class LeaderShortageTest {

    private static final LeaderResponse.Shortage SHORTAGE = new LeaderResponse.Shortage("disk space", "n1 has none");

    private final LeaderFixture fixture = LeaderFixture.founded();

    private static Group.Begin keyed(String key) {
        return new Group.Begin(
                Protocol.TWO_PHASE,
                30_000,
                Transaction.Description.NONE,
                key,
                new Group.RequestDigest("digest", "digest"));
    }

    private static TransactionId beginWithKey(LeaderFixture fixture) {
        CompletableFuture<LeaderResponse> response = fixture.requestBegin(keyed("known"));
        fixture.applyAll();
        return transactionOf(response).id();
    }

    @Test
    void rejectsOnlyNewTransactionsWhenDiskSpaceIsLow() {
        TransactionId known = beginWithKey(fixture);
        fixture.capacity.shortage = SHORTAGE;

        assertThat(fixture.requestBegin()).isCompletedWithValue(SHORTAGE);
        assertThat(fixture.requestBegin(keyed("new"))).isCompletedWithValue(SHORTAGE);
        assertThat(transactionOf(fixture.requestBegin(keyed("known"))).id()).isEqualTo(known);
        CompletableFuture<LeaderResponse> commit =
                fixture.commit(known, Group.Await.DECISION, LeaderFixture.prepared("a"));
        fixture.applyAll();
        assertThat(transactionOf(commit).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void acceptsARetriedIdempotencyKeyAtTheLimitOfOpenTransactions() {
        LeaderFixture small =
                LeaderFixture.founded(new RuntimeLimits(1, 100, 100, 10, 10, 10, Duration.ofHours(1), Duration.ZERO));
        TransactionId known = beginWithKey(small);

        LeaderFixture.assertOverloaded(small.requestBegin(keyed("new")));
        assertThat(transactionOf(small.requestBegin(keyed("known"))).id()).isEqualTo(known);
    }

    @Test
    void discardsTheDetailsOfFinishedTransactionsWhileTheHeapIsShort() {
        TransactionId id = abortWithLabel("x").role().id();

        fixture.capacity.heapShort = true;
        fixture.runIteration();

        assertThat(fixture.leader.table().recent()).isEmpty();
        assertThat(transactionOf(fixture.abort(id)).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void theCacheOfFinishedTransactionsEvictsTheOldestAtItsSizeLimit() {
        RecentTransactionCache cache = new RecentTransactionCache(100, 25_000);
        List<TransactionEntry> large = Stream.generate(() -> abortWithLabel("x".repeat(10_000)))
                .limit(3)
                .toList();

        large.forEach(cache::add);

        assertThat(cache.newestFirst()).containsExactly(large.get(2), large.get(1));
        assertThat(cache.get(large.getFirst().role().id())).isNull();
    }

    @Test
    void aFinishedTransactionIsRemovedFromTheBacklogOfItsEndpoints() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, LeaderFixture.member("a"), LeaderFixture.member("b"));
        CoordinatorRole role = fixture.leader.table().get(id).role();
        TransactionTable table = new TransactionTable(1, LeaderFixture.LIMITS);
        table.addToBacklog(LeaderFixture.ENDPOINT, id);

        table.remove(new TransactionEntry(role, Transaction.Description.NONE, 0));

        // The backlog skips IDs that are not in the table, so add the transaction again to see a leftover.
        table.addAdopted(new TransactionEntry(role, Transaction.Description.NONE, 0));
        assertThat(table.takeBacklog(LeaderFixture.ENDPOINT, 1)).isEmpty();
    }

    private TransactionEntry abortWithLabel(String value) {
        var description = new Transaction.Description(null, null, Map.of("label", value));
        TransactionId id = transactionOf(
                        fixture.requestBegin(new Group.Begin(Protocol.TWO_PHASE, 30_000, description, null, null)))
                .id();
        var _ = fixture.abort(id);
        fixture.applyAll();
        TransactionEntry entry = fixture.leader.table().recent(id);
        assertThat(entry).isNotNull();
        return entry;
    }
}
