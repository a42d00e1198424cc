package io.assent.coordinator.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.RuntimeLimits;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the metric for how far the expiry of old outcomes lags behind the retention period. */
class HorizonMetricsTest {

    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long CHECK_INTERVAL = Duration.ofMinutes(1).toMillis();

    private static long lag(long horizonSequence, long now) {
        GroupState state = mock(GroupState.class);
        when(state.horizon()).thenReturn(new Horizon(1, horizonSequence));
        when(state.marks())
                .thenReturn(
                        List.of(new BirthMark(1_000, new Horizon(1, 10)), new BirthMark(5_000, new Horizon(1, 20))));
        RuntimeLimits limits = mock(RuntimeLimits.class);
        when(limits.retention()).thenReturn(Duration.ofMillis(DAY));
        when(limits.retentionCheckInterval()).thenReturn(Duration.ofMillis(CHECK_INTERVAL));
        return HorizonMetrics.lagMillis(state, limits, now);
    }

    @Test
    void measuresLagFromWhenTheOldestRetainedOutcomeShouldHaveExpired() {
        assertThat(lag(0, DAY)).isZero();
        assertThat(lag(0, DAY + CHECK_INTERVAL + 9_000)).isEqualTo(8_000);
        assertThat(lag(10, DAY + CHECK_INTERVAL + 9_000)).isEqualTo(4_000);
    }

    @Test
    void anIdleGroupHasNoLag() {
        assertThat(lag(20, 100 * DAY)).isZero();
    }
}
