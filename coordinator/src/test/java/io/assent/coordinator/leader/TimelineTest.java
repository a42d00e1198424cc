package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.member;
import static io.assent.coordinator.leader.Stage.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A leader notes what happens to a transaction, whatever protocol it runs. */
class TimelineTest {

    private final Stage stage = Stage.founded();

    private Timeline timeline(TransactionId id) {
        return stage.reader().timeline(id);
    }

    /** What is noted, one word after the other. */
    private List<String> noted(TransactionId id) {
        return timeline(id).events().stream()
                .map(event -> Stream.of(event.type().name(), event.branch(), event.detail())
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    private void end() {
        stage.applyAll();
        stage.pass(Duration.ofMillis(20)); // Nobody waits for the acknowledgement, so it looks for company.
        stage.applyAll();
        assertThat(stage.leader.table().size()).isZero();
    }

    @Test
    void itTellsEachStepOfACommitWithItsTime() {
        TransactionId id = stage.begin();
        long begun = stage.now();
        stage.pass(Duration.ofSeconds(3));
        var unused = stage.enlist(id, Member.of("a", Stage.ENDPOINT));
        stage.applyAll();
        unused = stage.commit(id, member("a"), member("b"));
        stage.applyAll();
        stage.sent().forEach(prepare -> stage.vote(prepare, Vote.YES));
        stage.applyAll();
        stage.sent().forEach(stage::acknowledge);
        end();

        assertThat(noted(id))
                .containsExactly(
                        "BEGUN",
                        "ENLISTED a",
                        "ENLISTED b",
                        "COMMIT_ASKED",
                        "PREPARE_SENT a",
                        "PREPARE_SENT b",
                        "VOTED a YES",
                        "VOTED b YES",
                        "DECIDED COMMITTED",
                        "ACKNOWLEDGED a",
                        "ACKNOWLEDGED b");
        assertThat(timeline(id).complete()).isTrue();
        assertThat(timeline(id).events()).extracting(Timeline.Event::at).startsWith(begun, begun + 3_000);
    }

    @Test
    void whoeverListensHearsEachStepOnce() {
        TransactionId before = stage.begin();
        stage.live.heard = true;
        TransactionId id = stage.begin();
        assertThat(stage.live.types).containsExactly(Timeline.Type.BEGUN);
        stage.live.types.clear();
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();
        stage.sent().forEach(stage::acknowledge);
        end(before);

        assertThat(stage.live.types)
                .containsExactly(
                        Timeline.Type.ENLISTED,
                        Timeline.Type.COMMIT_ASKED,
                        Timeline.Type.VOTED,
                        Timeline.Type.DECIDED,
                        Timeline.Type.ACKNOWLEDGED);
    }

    /** Ends all but this one. */
    private void end(TransactionId remaining) {
        stage.applyAll();
        stage.pass(Duration.ofMillis(20));
        stage.applyAll();
        assertThat(stage.leader.table().contains(remaining)).isTrue();
        assertThat(stage.leader.table().size()).isEqualTo(1);
    }

    @Test
    void votesThatAreHandedOverNeedNoPrepare() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"));

        assertThat(noted(id)).containsExactly("BEGUN", "ENLISTED a", "COMMIT_ASKED", "VOTED a YES");
    }

    @Test
    void theOnlyBranchVotesByItsOutcome() {
        TransactionId id = stage.begin();
        Member sole = Member.of("a", Stage.ENDPOINT);
        var unused = stage.commit(
                id, CommitMember.of(new Member("a", sole.endpoint(), null, sole.protocols(), true, null, null, null)));
        stage.applyAll();
        stage.reply(stage.sent().getFirst(), new Reply.OutcomeReported(id, "a", Outcome.COMMITTED));
        end();

        assertThat(noted(id))
                .containsExactly(
                        "BEGUN",
                        "ENLISTED a",
                        "COMMIT_ASKED",
                        "PREPARE_SENT a ONE_PHASE",
                        "VOTED a YES",
                        "DECIDED COMMITTED");
    }

    @Test
    void anAbortSaysWhyAndNamesNobodyWhoTookNoPart() {
        TransactionId refused = stage.begin();
        var unused = stage.commit(refused, member("a"));
        stage.applyAll();
        stage.reply(stage.sent().getFirst(), new Reply.Voted(refused, "a", Vote.NO, "no funds"));
        stage.applyAll();
        TransactionId given = stage.begin();
        unused = stage.abort(given, member("b"));

        assertThat(noted(refused)).endsWith("VOTED a NO", "ABORTED a VOTE_NO: no funds");
        assertThat(noted(given)).containsExactly("BEGUN", "ABORTED INITIATOR");
    }

    @Test
    void triesInVainAreOneEventUntilTheBranchAnswers() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"), prepared("b"));
        stage.applyAll();
        List<Message> commits = stage.sent();
        for (int tries = 1; tries <= 200; tries++) {
            stage.delivery.listener().failed(commits.getFirst(), "refused (" + tries + " tries)");
            stage.delivery.listener().failed(commits.getLast(), "refused (" + tries + " tries)");
            stage.turn();
        }
        stage.acknowledge(commits.getFirst());

        assertThat(noted(id))
                .endsWith(
                        "DECIDED COMMITTED",
                        "RETRIED a refused (200 tries)",
                        "RETRIED b refused (200 tries)",
                        "ACKNOWLEDGED a");
    }

    @Test
    void whatAParticipantAndAnOperatorDidIsTold() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"), prepared("b"));
        stage.applyAll();
        Message commit = stage.sent().getFirst();
        stage.reply(commit, new Reply.Heuristic(id, "a", HeuristicKind.ROLLBACK));
        stage.applyAll();
        unused = stage.resolve(id, "b", Outcome.COMMITTED);
        assertThat(noted(id)).doesNotContain("RESOLVED b COMMITTED by anna: seen\nin \"db\"");
        end();
        unused = stage.resolve(id, "a", Outcome.COMMITTED);
        stage.applyAll();

        assertThat(noted(id))
                .endsWith(
                        "HEURISTIC a ROLLBACK",
                        "RESOLVED b COMMITTED by anna: seen\nin \"db\"",
                        "RESOLVED a COMMITTED by anna: seen\nin \"db\"");
    }

    @Test
    void aLaterLeaderSaysThatSomethingMayBeMissing() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, member("a"));
        stage.pass(Duration.ofMillis(20)); // Nobody waits for the record that it is being prepared.
        stage.applyAll();

        stage.lead(2);
        stage.applyAll();

        assertThat(noted(id)).containsExactly("ADOPTED ENROLLED", "PREPARE_SENT a");
        assertThat(timeline(id).complete()).isFalse();
    }

    @Test
    void threePhaseCommitTellsWhoHasPreCommitted() {
        TransactionId id = stage.begin(Protocol.THREE_PHASE);
        Member speaks = new Member("a", Stage.ENDPOINT, null, List.of(Protocol.THREE_PHASE), false, null, null, null);
        var unused = stage.commit(id, CommitMember.of(speaks));
        stage.applyAll();
        stage.vote(stage.sent().getFirst(), Vote.YES);
        stage.applyAll();
        stage.acknowledge(stage.sent().getFirst());
        stage.acknowledge(stage.sent().getFirst());

        assertThat(noted(id)).endsWith("VOTED a YES", "DECIDED COMMITTED", "PRE_COMMITTED a", "ACKNOWLEDGED a");
    }

    @Test
    void aTimelineHasALimitAndSaysWhenItIsReached() {
        CompactTimeline timeline = new CompactTimeline();
        timeline.add(1, Timeline.Type.BEGUN, null, null);
        while (timeline.read().complete()) {
            timeline.add(5_000_000, Timeline.Type.VOTED, "a", "YES");
        }

        List<Timeline.Event> events = timeline.read().events();
        assertThat(events).hasSizeBetween(1_000, CompactTimeline.MAX_BYTES);
        assertThat(events.getLast()).isEqualTo(new Timeline.Event(5_000_000, Timeline.Type.VOTED, "a", "YES"));
    }
}
