package io.assent.coordinator.leader;

import io.assent.protocol.CommitMember;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.ArrayList;
import java.util.List;

/** Measures the time that a leader spends recording the timeline of a two-phase commit with two branches. */
final class TimelineCost {

    private static final int TRANSACTIONS = 1_000_000;

    private final List<CoordinatorRole> before = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();

    private TimelineCost() {}

    public static void main(String[] arguments) {
        TimelineCost cost = new TimelineCost();
        cost.prepare();
        for (int round = 0; round < 8; round++) {
            long began = System.nanoTime();
            int bytes = 0;
            for (int i = 0; i < TRANSACTIONS; i++) {
                bytes += cost.recordAll(i).hashCode() & 1;
            }
            System.out.printf(
                    "%d ns for the %d steps of a transaction (%d)%n",
                    (System.nanoTime() - began) / TRANSACTIONS, cost.steps.size(), bytes & 1);
        }
    }

    private CompactTimeline recordAll(long now) {
        CompactTimeline timeline = new CompactTimeline();
        timeline.add(now, Timeline.Type.BEGUN, null, null);
        for (int i = 0; i < steps.size(); i++) {
            TimelineRecorder.recordStep(timeline, before.get(i), steps.get(i), now + i);
        }
        return timeline;
    }

    private void prepare() {
        IncarnationKey key = new IncarnationKey(new byte[IncarnationKey.LENGTH]);
        TransactionId id = TransactionId.issue(new TransactionId.Birth(0, 1, 1, 1), Protocol.TWO_PHASE, 1, key);
        Step step = TwoPhaseCoordinator.begin(new Origin(id, 1, IntentLog.OFF, 1, 30_000, null, null));
        List<CommitMember> members = List.of(
                CommitMember.of(Member.of("bank-a", "http://a")), CommitMember.of(Member.of("bank-b", "http://b")));
        step = on(step.next(), new CoordinatorEvent.CommitRequested(members));
        for (Message prepare : step.send()) {
            step = on(
                    step.next(),
                    new CoordinatorEvent.Replied(prepare, new Reply.Voted(id, prepare.branch(), Vote.YES, null)));
        }
        step = on(
                step.next(), new CoordinatorEvent.Applied(step.append().getFirst(), ApplyResult.Known.COMMITTED, null));
        for (Message commit : step.send()) {
            step = on(step.next(), new CoordinatorEvent.Replied(commit, new Reply.Acknowledged(id, commit.branch())));
        }
    }

    private Step on(CoordinatorRole role, CoordinatorEvent event) {
        Step step = role.on(event, 1);
        before.add(role);
        steps.add(step);
        return step;
    }
}
