package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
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

/** Tests the events that a leader records in the timeline of a transaction. */
class TimelineTest {

    private final LeaderFixture fixture = LeaderFixture.founded();

    private Timeline timeline(TransactionId id) {
        return fixture.reader().timeline(id);
    }

    /** Returns each event as its type, branch and detail, separated by spaces. */
    private List<String> events(TransactionId id) {
        return timeline(id).events().stream()
                .map(event -> Stream.of(event.type().name(), event.branch(), event.detail())
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    private void end() {
        fixture.applyAll();
        fixture.advanceTime(Duration.ofMillis(20)); // The acknowledgement is logged after the batch delay.
        fixture.applyAll();
        assertThat(fixture.leader.table().size()).isZero();
    }

    @Test
    void recordsEachStepOfACommitWithItsTime() {
        TransactionId id = fixture.begin();
        long begun = fixture.now();
        fixture.advanceTime(Duration.ofSeconds(3));
        var _ = fixture.enlist(id, Member.of("a", LeaderFixture.ENDPOINT));
        fixture.applyAll();
        var _ = fixture.commit(id, member("a"), member("b"));
        fixture.applyAll();
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        fixture.applyAll();
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        end();

        assertThat(events(id))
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
    void publishesEachEventOnceToALiveSubscriber() {
        TransactionId before = fixture.begin();
        fixture.live.subscribed = true;
        TransactionId id = fixture.begin();
        assertThat(fixture.live.types).containsExactly(Timeline.Type.BEGUN);
        fixture.live.types.clear();
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        end(before);

        assertThat(fixture.live.types)
                .containsExactly(
                        Timeline.Type.ENLISTED,
                        Timeline.Type.COMMIT_ASKED,
                        Timeline.Type.VOTED,
                        Timeline.Type.DECIDED,
                        Timeline.Type.ACKNOWLEDGED);
    }

    /** Applies all records and asserts that only the given transaction is still open. */
    private void end(TransactionId remaining) {
        fixture.applyAll();
        fixture.advanceTime(Duration.ofMillis(20));
        fixture.applyAll();
        assertThat(fixture.leader.table().contains(remaining)).isTrue();
        assertThat(fixture.leader.table().size()).isEqualTo(1);
    }

    @Test
    void recordsNoPrepareForAVoteIncludedInTheCommitRequest() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"));

        assertThat(events(id)).containsExactly("BEGUN", "ENLISTED a", "COMMIT_ASKED", "VOTED a YES");
    }

    @Test
    void recordsTheOutcomeOfAOnePhaseCommitAsAVote() {
        TransactionId id = fixture.begin();
        Member sole = Member.of("a", LeaderFixture.ENDPOINT);
        var _ = fixture.commit(
                id, CommitMember.of(new Member("a", sole.endpoint(), null, sole.protocols(), true, null, null, null)));
        fixture.applyAll();
        fixture.reply(fixture.takeSentMessages().getFirst(), new Reply.OutcomeReported(id, "a", Outcome.COMMITTED));
        end();

        assertThat(events(id))
                .containsExactly(
                        "BEGUN",
                        "ENLISTED a",
                        "COMMIT_ASKED",
                        "PREPARE_SENT a ONE_PHASE",
                        "VOTED a YES",
                        "DECIDED COMMITTED");
    }

    @Test
    void recordsTheAbortReasonAndOmitsBranchesThatNeverEnlisted() {
        TransactionId refused = fixture.begin();
        var _ = fixture.commit(refused, member("a"));
        fixture.applyAll();
        fixture.reply(fixture.takeSentMessages().getFirst(), new Reply.Voted(refused, "a", Vote.NO, "no funds"));
        fixture.applyAll();
        TransactionId aborted = fixture.begin();
        var _ = fixture.abort(aborted, member("b"));

        assertThat(events(refused)).endsWith("VOTED a NO", "ABORTED a VOTE_NO: no funds");
        assertThat(events(aborted)).containsExactly("BEGUN", "ABORTED INITIATOR");
    }

    @Test
    void collapsesFailedAttemptsIntoOneRetryEventPerBranch() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"), prepared("b"));
        fixture.applyAll();
        List<Message> commits = fixture.takeSentMessages();
        for (int tries = 1; tries <= 200; tries++) {
            fixture.delivery.listener().failed(commits.getFirst(), "refused (" + tries + " tries)");
            fixture.delivery.listener().failed(commits.getLast(), "refused (" + tries + " tries)");
            fixture.runIteration();
        }
        fixture.acknowledge(commits.getFirst());

        assertThat(events(id))
                .endsWith(
                        "DECIDED COMMITTED",
                        "RETRIED a refused (200 tries)",
                        "RETRIED b refused (200 tries)",
                        "ACKNOWLEDGED a");
    }

    @Test
    void recordsHeuristicOutcomesAndOperatorResolutions() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"), prepared("b"));
        fixture.applyAll();
        Message commit = fixture.takeSentMessages().getFirst();
        fixture.reply(commit, new Reply.Heuristic(id, "a", HeuristicKind.ROLLBACK));
        fixture.applyAll();
        var _ = fixture.resolve(id, "b", Outcome.COMMITTED);
        assertThat(events(id)).doesNotContain("RESOLVED b COMMITTED by anna: seen\nin \"db\"");
        end();
        var _ = fixture.resolve(id, "a", Outcome.COMMITTED);
        fixture.applyAll();

        assertThat(events(id))
                .endsWith(
                        "HEURISTIC a ROLLBACK",
                        "RESOLVED b COMMITTED by anna: seen\nin \"db\"",
                        "RESOLVED a COMMITTED by anna: seen\nin \"db\"");
    }

    @Test
    void marksTheTimelineAsIncompleteAfterALeaderChange() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, member("a"));
        fixture.advanceTime(Duration.ofMillis(20)); // The transaction is logged after the batch delay.
        fixture.applyAll();

        fixture.electNewLeader(2);
        fixture.applyAll();

        assertThat(events(id)).containsExactly("ADOPTED ENROLLED", "PREPARE_SENT a");
        assertThat(timeline(id).complete()).isFalse();
    }

    @Test
    void recordsThePreCommitOfABranchInThreePhaseCommit() {
        TransactionId id = fixture.begin(Protocol.THREE_PHASE);
        Member threePhaseMember =
                new Member("a", LeaderFixture.ENDPOINT, null, List.of(Protocol.THREE_PHASE), false, null, null, null);
        var _ = fixture.commit(id, CommitMember.of(threePhaseMember));
        fixture.applyAll();
        fixture.vote(fixture.takeSentMessages().getFirst(), Vote.YES);
        fixture.applyAll();
        fixture.acknowledge(fixture.takeSentMessages().getFirst());
        fixture.acknowledge(fixture.takeSentMessages().getFirst());

        assertThat(events(id)).endsWith("VOTED a YES", "DECIDED COMMITTED", "PRE_COMMITTED a", "ACKNOWLEDGED a");
    }

    @Test
    void marksTheTimelineAsIncompleteAtItsSizeLimit() {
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
