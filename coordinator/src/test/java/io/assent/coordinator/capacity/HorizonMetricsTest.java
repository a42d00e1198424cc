package io.assent.coordinator.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.RuntimeLimits;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the metric for how far the expiry of old outcomes lags behind the retention period. */
class HorizonMetricsTest {

    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long CHECK_INTERVAL = Duration.ofMinutes(1).toMillis();

    private static long lag(long horizonSequence, long now) {
        GroupState state = mock(GroupState.class);
        when(state.horizon()).thenReturn(new Horizon(1, horizonSequence));
        when(state.marks())
                .thenReturn(LongStream.iterate(0, at -> at <= now, at -> at + CHECK_INTERVAL)
                        .mapToObj(at -> new BirthMark(at, new Horizon(1, at == 0 ? 10 : 20)))
                        .toList());
        RuntimeLimits limits = mock(RuntimeLimits.class);
        when(limits.retention()).thenReturn(Duration.ofMillis(DAY));
        when(limits.retentionCheckInterval()).thenReturn(Duration.ofMillis(CHECK_INTERVAL));
        return HorizonMetrics.lagMillis(state, limits, now);
    }

    @Test
    void measuresLagFromWhenTheOldestRetainedOutcomeShouldHaveExpired() {
        assertThat(lag(0, DAY)).isZero();
        assertThat(lag(0, DAY + 9 * CHECK_INTERVAL)).isEqualTo(8 * CHECK_INTERVAL);
        assertThat(lag(10, DAY + 9 * CHECK_INTERVAL)).isEqualTo(7 * CHECK_INTERVAL);
    }

    @Test
    void anIdleGroupHasNoLag() {
        assertThat(lag(20, 2 * DAY)).isZero();
    }
}
