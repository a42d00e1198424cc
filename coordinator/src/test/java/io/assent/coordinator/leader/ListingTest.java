package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.member;
import static io.assent.coordinator.leader.Stage.prepared;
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

/** Whoever looks through a leader's transactions sees each of them, and what it waits for. */
class ListingTest {

    private final Stage stage = Stage.founded();

    private static Situation only(Stream<Listed> all) {
        List<Listed> listed = all.toList();
        assertThat(listed).hasSize(1);
        return listed.getFirst().situation().get();
    }

    private Situation open() {
        return only(stage.reader().open());
    }

    @Test
    void itIsToldWhatATransactionWaitsForAndSinceWhen() {
        TransactionId id = stage.begin();
        assertThat(open().waitsFor()).isEqualTo(Waits.NOBODY);

        stage.pass(Duration.ofSeconds(2));
        long asked = stage.now();
        var unused = stage.commit(id, member("a"));
        stage.applyAll();
        stage.pass(Duration.ofSeconds(3));
        assertThat(open().waitsFor()).isEqualTo(Waits.VOTES);
        assertThat(open().since()).isEqualTo(asked);

        stage.vote(stage.sent().getFirst(), Vote.YES);
        assertThat(open().waitsFor()).isEqualTo(Waits.LOG);

        stage.applyAll();
        long decided = stage.now();
        stage.pass(Duration.ofSeconds(4));
        assertThat(open().waitsFor()).isEqualTo(Waits.ACKNOWLEDGEMENTS);
        assertThat(open().since()).isEqualTo(decided);

        stage.acknowledge(stage.sent().getFirst());
        stage.pass(Duration.ofMillis(20));
        stage.applyAll();
        assertThat(stage.reader().open()).isEmpty();
        assertThat(only(stage.reader().ended()).transaction().state()).isEqualTo(Transaction.State.COMMITTED);
    }

    @Test
    void aTransactionOfAcceptorsThatTheLogDoesNotKnowIsThereWithThoseThatAreSilent() {
        var begun = stage.askToBegin(
                new Group.Begin(Protocol.PAXOS_COMMIT, 30_000, Transaction.Description.NONE, null, null));
        stage.turn();
        stage.applyAll();
        stage.acceptors.silent.addAll(List.of(ScriptedAcceptors.id(2), ScriptedAcceptors.id(3)));
        var unused = stage.commit(Stage.shown(begun).id(), member("a"));
        stage.vote(stage.sent().getFirst(), Vote.YES);

        assertThat(stage.log.state.open()).isEmpty();
        assertThat(open().waitsFor()).isEqualTo(Waits.ACCEPTORS);
        assertThat(open().silent()).containsExactly("n2", "n3");
    }

    @Test
    void aHeuristicOutcomeKeepsATransactionAmongTheOpenOnes() {
        var unused = stage.commit(stage.begin(), prepared("a"));
        stage.applyAll();
        Message commit = stage.sent().getFirst();
        stage.reply(commit, new Reply.Heuristic(commit.transaction(), "a", HeuristicKind.ROLLBACK));
        stage.applyAll();
        stage.pass(Duration.ofMillis(20));
        stage.applyAll();
        assertThat(stage.leader.table().size()).isZero();

        Situation before = open();
        stage.lead(2);
        stage.pass(Duration.ofMillis(20));
        stage.applyAll();

        assertThat(List.of(before, open())).allSatisfy(situation -> {
            assertThat(situation.waitsFor()).isEqualTo(Waits.NOBODY);
            assertThat(situation.heuristics()).hasSize(1);
        });
    }

    @Test
    void withoutATableTheLogTellsAndNothingElse() {
        var unused = stage.commit(stage.begin(), prepared("a"));
        stage.begin();
        stage.applyAll();

        GroupReader copy = new GroupReader(stage.log.state, null, new SteadyClock());

        assertThat(only(copy.open()).waitsFor()).isEqualTo(Waits.LEADER);
        assertThat(copy.ended()).isEmpty();
    }

    @Test
    void onlyTheLastOnesThatEndedAreRemembered() {
        Stage small = Stage.founded(new RuntimeLimits(100, 100, 100, 10, 2, 0, Duration.ofHours(1), Duration.ZERO));
        List<TransactionId> ids = Stream.generate(small::begin).limit(4).toList();
        ids.forEach(id -> {
            var unused = small.abort(id);
        });

        assertThat(small.reader().ended()).extracting(Listed::id).containsExactly(ids.get(3), ids.get(2));
        assertThat(small.leader.table().recent(ids.get(0))).isNull();
        assertThat(small.leader.table().recent(ids.get(3))).isNotNull();
    }
}
