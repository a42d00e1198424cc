package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the delays of a backoff from 100 ms to one second. */
class BackoffTest {

    private final Backoff backoff = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));

    @Test
    void delayDoublesWithEachFailureUntilItReachesTheMaximum() {
        assertThat(IntStream.rangeClosed(1, 5).mapToLong(backoff::delayMillis))
                .containsExactly(100L, 200L, 400L, 800L, 1_000L);
    }

    @Test
    void delayStaysAtTheMaximumWhenDoublingWouldOverflow() {
        assertThat(IntStream.rangeClosed(5, 200).mapToLong(backoff::delayMillis))
                .containsOnly(1_000L);
        assertThat(backoff.delayMillis(Integer.MAX_VALUE)).isEqualTo(1_000);
    }
}
