package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a process notices a stall in which a COMMIT may have waited, with a simulated clock. */
@Tag("P17")
class StallDetectorTest {

    private final AtomicLong nanos = new AtomicLong();
    private final StallDetector stalls = new StallDetector(nanos::get);

    private void runFor(Duration time) {
        for (int second = 0; second < time.toSeconds(); second++) {
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
            stalls.tick();
        }
    }

    @Test
    void runningProcessDelaysNoMessage() {
        runFor(Duration.ofMinutes(1));

        assertThat(stalls.mayHaveDelayedMessages()).isFalse();
    }

    @Test
    void slowStartIsNoStall() {
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());

        stalls.start();

        assertThat(stalls.mayHaveDelayedMessages()).isFalse();
    }

    @Test
    void stallCountsFromBeforeTheNextTickUntilTheBacklogHasEnded() {
        nanos.addAndGet(LateCommitReporter.LATE.toNanos());
        assertThat(stalls.mayHaveDelayedMessages()).isTrue();

        runFor(StallDetector.BACKLOG.minusSeconds(1));
        assertThat(stalls.mayHaveDelayedMessages()).isTrue();

        runFor(Duration.ofSeconds(1));
        assertThat(stalls.mayHaveDelayedMessages()).isFalse();
    }
}
