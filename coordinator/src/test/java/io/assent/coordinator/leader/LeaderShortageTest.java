package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.shown;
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

/** A leader on a node that is short of heap or disk space. */
class LeaderShortageTest {

    private static final LeaderAnswer.Shortage SHORTAGE = new LeaderAnswer.Shortage("disk space", "n1 has none");

    private final Stage stage = Stage.founded();

    private static Group.Begin keyed(String key) {
        return new Group.Begin(Protocol.TWO_PHASE, 30_000, Transaction.Description.NONE, key, "digest");
    }

    private static TransactionId beginWithKey(Stage stage) {
        CompletableFuture<LeaderAnswer> response = stage.askToBegin(keyed("known"));
        stage.applyAll();
        return shown(response).id();
    }

    @Test
    void rejectsOnlyNewTransactions() {
        TransactionId known = beginWithKey(stage);
        stage.capacity.shortage = SHORTAGE;

        assertThat(stage.askToBegin()).isCompletedWithValue(SHORTAGE);
        assertThat(stage.askToBegin(keyed("new"))).isCompletedWithValue(SHORTAGE);
        assertThat(shown(stage.askToBegin(keyed("known"))).id()).isEqualTo(known);
        CompletableFuture<LeaderAnswer> commit = stage.commit(known, Group.Await.DECISION, Stage.prepared("a"));
        stage.applyAll();
        assertThat(shown(commit).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void resolvesAKnownKeyAtTheLimitOfOpenTransactions() {
        Stage small = Stage.founded(new RuntimeLimits(1, 100, 100, 10, 10, 10, Duration.ofHours(1), Duration.ZERO));
        TransactionId known = beginWithKey(small);

        Stage.assertOverloaded(small.askToBegin(keyed("new")));
        assertThat(shown(small.askToBegin(keyed("known"))).id()).isEqualTo(known);
    }

    @Test
    void discardsTheDetailsOfFinishedTransactionsWhileTheHeapIsShort() {
        TransactionId id = abortWithLabel("x").role().id();

        stage.capacity.heapShort = true;
        stage.turn();

        assertThat(stage.leader.table().recent()).isEmpty();
        assertThat(shown(stage.abort(id)).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void theCacheOfFinishedTransactionsLimitsTheirSize() {
        RecentTransactionCache cache = new RecentTransactionCache(100, 25_000);
        List<TransactionTable.Entry> large = Stream.generate(() -> abortWithLabel("x".repeat(10_000)))
                .limit(3)
                .toList();

        large.forEach(cache::add);

        assertThat(cache.newestFirst()).containsExactly(large.get(2), large.get(1));
        assertThat(cache.get(large.getFirst().role().id())).isNull();
    }

    @Test
    void aFinishedTransactionLeavesTheBacklogOfItsEndpoints() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, Stage.member("a"), Stage.member("b"));
        CoordinatorRole role = stage.leader.table().get(id).role();
        TransactionTable table = new TransactionTable(1, Stage.LIMITS);
        table.addToBacklog(Stage.ENDPOINT, id);

        table.remove(table.addAdopted(role, 0));

        // The backlog skips IDs that are not in the table, so add the transaction again to see a leftover.
        table.addAdopted(role, 0);
        assertThat(table.takeBacklog(Stage.ENDPOINT, 1)).isEmpty();
    }

    private TransactionTable.Entry abortWithLabel(String value) {
        var description = new Transaction.Description(null, null, Map.of("label", value));
        TransactionId id = shown(stage.askToBegin(new Group.Begin(Protocol.TWO_PHASE, 30_000, description, null, null)))
                .id();
        var unused = stage.abort(id);
        stage.applyAll();
        TransactionTable.Entry entry = stage.leader.table().recent(id);
        assertThat(entry).isNotNull();
        return entry;
    }
}
