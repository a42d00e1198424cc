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
record TimelineRules(CompactTimeline timeline, CoordinatorRole before, CoordinatorRole next, long now) {

    private static final String ONE_PHASE = "ONE_PHASE";

    /** Adds the events of a step to the timeline. */
    static void note(CompactTimeline timeline, CoordinatorRole before, Step step, long now) {
        TimelineRules rules = new TimelineRules(timeline, before, step.next(), now);
        rules.noteMembers();
        rules.noteMessages(step.send());
        rules.noteVotes();
        rules.notePreCommits();
        rules.noteOutcome();
        rules.noteAnswers();
    }

    private void noteMembers() {
        boolean asked = before.phase() == Phase.ACTIVE && isAskedToCommit();
        if (!before.members().equals(next.members()) && (asked || next.phase() == Phase.ACTIVE)) {
            for (Member member : next.members()) {
                if (before.member(member.participant()).isEmpty()) {
                    timeline.add(now, Timeline.Type.ENLISTED, member.participant(), null);
                }
            }
        }
        if (asked) {
            timeline.add(now, Timeline.Type.COMMIT_ASKED, null, null);
        }
    }

    /**
     * Returns whether a commit request caused this step of an active transaction. Such a request either advances the
     * transaction or aborts it because of the votes or branches that it carries.
     */
    private boolean isAskedToCommit() {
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

    private void noteMessages(List<Message> sent) {
        for (Message message : sent) {
            if (message instanceof Message.Prepare) {
                timeline.add(now, Timeline.Type.PREPARE_SENT, message.branch(), null);
            } else if (message instanceof Message.CommitOnePhase) {
                timeline.add(now, Timeline.Type.PREPARE_SENT, message.branch(), ONE_PHASE);
            }
        }
    }

    private void noteVotes() {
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

    private void notePreCommits() {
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

    private void noteOutcome() {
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
            String words = reason.message();
            String code = reason.code().name();
            timeline.add(now, Timeline.Type.ABORTED, reason.branch(), words == null ? code : code + ": " + words);
        }
    }

    /**
     * Records new heuristic outcomes and acknowledgements. The reply in a one-phase commit is skipped, because it is
     * already recorded as the vote and the outcome.
     */
    private void noteAnswers() {
        Acknowledgements known = before.progress();
        Acknowledgements progress = next.progress();
        if (known.equals(progress) || next.phase() == Phase.RECORDING) {
            return;
        }
        List<HeuristicOutcome> reported = progress.heuristics()
                .subList(known.heuristics().size(), progress.heuristics().size());
        for (HeuristicOutcome heuristic : reported) {
            timeline.add(
                    now,
                    Timeline.Type.HEURISTIC,
                    heuristic.participant(),
                    heuristic.kind().name());
        }
        List<String> answered = progress.acknowledged()
                .subList(known.acknowledged().size(), progress.acknowledged().size());
        for (String participant : answered) {
            if (reported.stream().noneMatch(one -> one.participant().equals(participant))) {
                timeline.add(now, Timeline.Type.ACKNOWLEDGED, participant, null);
            }
        }
    }
}
