package io.assent.coordinator.raft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the detection of a replica that has stopped applying entries. */
class CatchUpTrackerTest {

    private final CatchUpTracker tracker = new CatchUpTracker();

    private boolean isStuckAt(long second, long applied) {
        tracker.sample(applied, 80, false, SECONDS.toNanos(second));
        return tracker.isStuck();
    }

    @Test
    void slowStartBeforeTheFirstSampleIsNotAStall() {
        assertThat(isStuckAt(60, -1)).isFalse();
        assertThat(isStuckAt(70, -1)).isFalse();
        assertThat(isStuckAt(71, -1)).isTrue();
    }

    @Test
    void replicaThatProgressesOrHasNothingToApplyIsNotStuck() {
        assertThat(isStuckAt(0, 1)).isFalse();
        assertThat(isStuckAt(20, 2)).isFalse();
        assertThat(isStuckAt(40, 80)).isFalse();
        assertThat(isStuckAt(60, 80)).isFalse();
    }
}
