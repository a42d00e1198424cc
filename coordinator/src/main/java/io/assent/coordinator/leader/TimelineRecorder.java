package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.state.HeuristicOutcome;
import java.util.List;

/**
 * Derives timeline events by comparing a role's state before and after a step. The same rules serve all protocols, so
 * no protocol has to report events itself.
 */
record TimelineRecorder(CompactTimeline timeline, CoordinatorRole before, CoordinatorRole next, long now) {

    private static final String ONE_PHASE = "ONE_PHASE";

    /** Adds the events of a step to the timeline. */
    static void recordStep(CompactTimeline timeline, CoordinatorRole before, Step step, long now) {
        TimelineRecorder rules = new TimelineRecorder(timeline, before, step.next(), now);
        rules.recordMembers();
        rules.recordMessages(step.send());
        rules.recordVotes();
        rules.recordPreCommits();
        rules.recordOutcome();
        rules.recordAcknowledgements();
    }

    private void recordMembers() {
        boolean commitRequested = before.phase() == Phase.ACTIVE && isCommitRequested();
        if (!before.members().equals(next.members()) && (commitRequested || next.phase() == Phase.ACTIVE)) {
            for (Member member : next.members()) {
                if (before.member(member.participant()).isEmpty()) {
                    timeline.add(now, Timeline.Type.ENLISTED, member.participant(), null);
                }
            }
        }
        if (commitRequested) {
            timeline.add(now, Timeline.Type.COMMIT_ASKED, null, null);
        }
    }

    /**
     * Returns whether a commit request caused this step of an active transaction. Such a request either advances the
     * transaction or aborts it because of the votes or branches that it contains.
     */
    private boolean isCommitRequested() {
        AbortReason reason = next.reason();
        return switch (next.phase()) {
            case PREPARING, DECIDING, DELEGATING, COMMITTING, COMMITTED -> true;
            case ABORT_DISPATCHED, ABORTING, ABORTED ->
                reason != null
                        && (reason.code() == AbortReason.Code.VOTE_NO
                                || reason.code() == AbortReason.Code.BRANCH_MISMATCH);
            default -> false;
        };
    }

    private void recordMessages(List<Message> sent) {
        for (Message message : sent) {
            if (message instanceof Message.Prepare) {
                timeline.add(now, Timeline.Type.PREPARE_SENT, message.branch(), null);
            } else if (message instanceof Message.CommitOnePhase) {
                timeline.add(now, Timeline.Type.PREPARE_SENT, message.branch(), ONE_PHASE);
            }
        }
    }

    private void recordVotes() {
        if (before.members().equals(next.members())) {
            return;
        }
        for (Member member : next.members()) {
            Vote vote = member.vote();
            if (vote != null
                    && before.member(member.participant()).map(Member::vote).isEmpty()) {
                timeline.add(now, Timeline.Type.VOTED, member.participant(), vote.name());
            }
        }
    }

    private void recordPreCommits() {
        if (!next.id().protocol().preCommits()) {
            return;
        }
        for (Member member : next.members()) {
            String participant = member.participant();
            if (next.hasPreCommitted(participant) && !before.hasPreCommitted(participant)) {
                timeline.add(now, Timeline.Type.PRE_COMMITTED, participant, null);
            }
        }
    }

    private void recordOutcome() {
        Outcome outcome = next.outcome();
        if (outcome == null || before.outcome() != null) {
            return;
        }
        AbortReason reason = next.reason();
        if (outcome == Outcome.COMMITTED) {
            timeline.add(now, Timeline.Type.DECIDED, null, outcome.name());
        } else if (reason == null) {
            timeline.add(now, Timeline.Type.ABORTED, null, null);
        } else {
            String message = reason.message();
            String code = reason.code().name();
            timeline.add(now, Timeline.Type.ABORTED, reason.branch(), message == null ? code : code + ": " + message);
        }
    }

    /**
     * Records new heuristic outcomes and acknowledgements. The reply in a one-phase commit is skipped, because it is
     * already recorded as the vote and the outcome.
     */
    private void recordAcknowledgements() {
        Acknowledgements previous = before.progress();
        Acknowledgements progress = next.progress();
        if (previous.equals(progress) || next.phase() == Phase.RECORDING) {
            return;
        }
        List<HeuristicOutcome> reported = progress.heuristics()
                .subList(previous.heuristics().size(), progress.heuristics().size());
        for (HeuristicOutcome heuristic : reported) {
            timeline.add(
                    now,
                    Timeline.Type.HEURISTIC,
                    heuristic.participant(),
                    heuristic.kind().name());
        }
        List<String> acknowledged = progress.acknowledged()
                .subList(previous.acknowledged().size(), progress.acknowledged().size());
        for (String participant : acknowledged) {
            if (reported.stream()
                    .noneMatch(
                            heuristicOutcome -> heuristicOutcome.participant().equals(participant))) {
                timeline.add(now, Timeline.Type.ACKNOWLEDGED, participant, null);
            }
        }
    }
}
