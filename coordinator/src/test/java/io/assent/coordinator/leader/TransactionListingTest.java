package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Situation.Waits;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the listing of a leader's open and finished transactions, with the reason why each one is waiting. */
class TransactionListingTest {

    private final LeaderFixture fixture = LeaderFixture.founded();

    private static Situation only(Stream<ListedTransaction> all) {
        List<ListedTransaction> listed = all.toList();
        assertThat(listed).hasSize(1);
        return listed.getFirst().situation().get();
    }

    private Situation open() {
        return only(fixture.reader().open());
    }

    @Test
    void reportsTheWaitReasonAndItsStartTimeInEachPhase() {
        TransactionId id = fixture.begin();
        assertThat(open().waitsFor()).isEqualTo(Waits.NOBODY);

        fixture.advanceTime(Duration.ofSeconds(2));
        long requestedAt = fixture.now();
        var _ = fixture.commit(id, member("a"));
        fixture.applyAll();
        fixture.advanceTime(Duration.ofSeconds(3));
        assertThat(open().waitsFor()).isEqualTo(Waits.VOTES);
        assertThat(open().since()).isEqualTo(requestedAt);

        fixture.vote(fixture.takeSentMessages().getFirst(), Vote.YES);
        assertThat(open().waitsFor()).isEqualTo(Waits.LOG);

        fixture.applyAll();
        long decided = fixture.now();
        fixture.advanceTime(Duration.ofSeconds(4));
        assertThat(open().waitsFor()).isEqualTo(Waits.ACKNOWLEDGEMENTS);
        assertThat(open().since()).isEqualTo(decided);

        fixture.acknowledge(fixture.takeSentMessages().getFirst());
        fixture.advanceTime(Duration.ofMillis(20));
        fixture.applyAll();
        assertThat(fixture.reader().open()).isEmpty();
        assertThat(only(fixture.reader().ended()).transaction().state()).isEqualTo(Transaction.State.COMMITTED);
    }

    @Test
    void listsAnUnloggedPaxosTransactionWithItsUnresponsiveAcceptors() {
        var begun = fixture.requestBegin(
                new Group.Begin(Protocol.PAXOS_COMMIT, 30_000, Transaction.Description.NONE, null, null));
        fixture.runIteration();
        fixture.applyAll();
        fixture.acceptors.unresponsive.addAll(List.of(ScriptedAcceptors.id(2), ScriptedAcceptors.id(3)));
        var _ = fixture.commit(LeaderFixture.transactionOf(begun).id(), member("a"));
        fixture.vote(fixture.takeSentMessages().getFirst(), Vote.YES);

        assertThat(fixture.log.state.open()).isEmpty();
        assertThat(open().waitsFor()).isEqualTo(Waits.ACCEPTORS);
        assertThat(open().silent()).containsExactly("n2", "n3");
    }

    @Test
    void listsATransactionWithAHeuristicOutcomeAsOpen() {
        var _ = fixture.commit(fixture.begin(), prepared("a"));
        fixture.applyAll();
        Message commit = fixture.takeSentMessages().getFirst();
        fixture.reply(commit, new Reply.Heuristic(commit.transaction(), "a", HeuristicKind.ROLLBACK));
        fixture.applyAll();
        fixture.advanceTime(Duration.ofMillis(20));
        fixture.applyAll();
        assertThat(fixture.leader.table().size()).isZero();

        Situation before = open();
        fixture.electNewLeader(2);
        fixture.advanceTime(Duration.ofMillis(20));
        fixture.applyAll();

        assertThat(List.of(before, open())).allSatisfy(situation -> {
            assertThat(situation.waitsFor()).isEqualTo(Waits.NOBODY);
            assertThat(situation.heuristics()).hasSize(1);
        });
    }

    @Test
    void aFollowerListsOnlyOpenTransactionsThatAreInTheLog() {
        var _ = fixture.commit(fixture.begin(), prepared("a"));
        fixture.begin();
        fixture.applyAll();

        GroupReader copy = new GroupReader(fixture.log.state, null, new SteadyClock());

        assertThat(only(copy.open()).waitsFor()).isEqualTo(Waits.LEADER);
        assertThat(copy.ended()).isEmpty();
    }

    @Test
    void listsOnlyTheMostRecentlyFinishedTransactions() {
        LeaderFixture small =
                LeaderFixture.founded(new RuntimeLimits(100, 100, 100, 10, 2, 0, Duration.ofHours(1), Duration.ZERO));
        List<TransactionId> ids = Stream.generate(small::begin).limit(4).toList();
        ids.forEach(id -> {
            var _ = small.abort(id);
        });

        assertThat(small.reader().ended()).extracting(ListedTransaction::id).containsExactly(ids.get(3), ids.get(2));
        assertThat(small.leader.table().recent(ids.get(0))).isNull();
        assertThat(small.leader.table().recent(ids.get(3))).isNotNull();
    }
}
