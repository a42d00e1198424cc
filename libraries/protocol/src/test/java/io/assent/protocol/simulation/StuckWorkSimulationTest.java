package io.assent.protocol.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.Work;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the deadline ends the branches whose units of work never return, under all faults of the simulator. */
@Tag("P15")
@SystemTest
class StuckWorkSimulationTest {

    private static final int SEEDS = 50;

    /** Every seventh unit of work waits forever, as for a silent host. */
    private static class StuckWork extends Hooks {
        private int units;

        @Override
        void awaitLock(ParticipantProcess process, RunningCall running, Runnable resume) {
            if (++units % 7 != 0) {
                resume.run();
            }
        }
    }

    /** The mutant that drops P15. */
    private static final class DeadlineWaitsForWork extends StuckWork {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            Work work = branch.work();
            return event instanceof BranchEvent.DeadlinePassed && work != null && work.running()
                    ? new BranchStep(branch, List.of())
                    : super.participate(branch, event);
        }
    }

    @Test
    void workThatNeverEndsViolatesNoInvariant() {
        RunStatistics statistics = new RunStatistics();
        statistics.add(Runs.all(1, SEEDS, StuckWork::new));

        assertThat(statistics.failures()).isEmpty();
        assertThat(statistics.times("unit disconnected at the deadline")).isPositive();
    }

    @Test
    void aDeadlineThatWaitsForRunningWorkLeavesLocksBehind() {
        assertThat(Runs.plain(1, 5, DeadlineWaitsForWork::new))
                .anySatisfy(outcome -> assertThat(outcome.failure())
                        .isInstanceOf(Violation.class)
                        .hasMessageContaining("I5"));
    }
}
