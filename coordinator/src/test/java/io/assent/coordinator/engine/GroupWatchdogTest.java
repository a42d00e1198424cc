package io.assent.coordinator.engine;

import static io.assent.coordinator.engine.GroupWatchdog.PATIENCE;
import static io.assent.coordinator.engine.GroupWatchdog.TRANSFER_INTERVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.leader.Worker;
import io.assent.coordinator.routing.HostedGroups;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;

/** Tests when a group counts as stuck. The tests run the checks themselves, so no time passes. */
class GroupWatchdogTest {

    private final GroupRuntime group = mock();
    private final HostedGroups groups = new HostedGroups(List.of(group));
    private final List<AvailabilityState> published = new ArrayList<>();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final GroupWatchdog watchdog =
            new GroupWatchdog(groups, event -> published.add(((AvailabilityChangeEvent<?>) event).getState()), meters);
    private long steps;

    /** Runs checks that find a progressing event loop, and the log's writer in the given state. */
    private void check(int count, long position, boolean busy) {
        for (int i = 0; i < count; i++) {
            when(group.workers())
                    .thenReturn(
                            List.of(new Worker("event loop", steps++, true), new Worker("log writer", position, busy)));
            watchdog.check();
        }
    }

    private double stuckGroups() {
        return meters.get("assent.groups.stuck").gauge().value();
    }

    @Test
    void oneStuckWorkerBreaksLivenessUntilItContinues() {
        check(PATIENCE, 7, true);
        assertThat(published).isEmpty();

        check(1, 7, true);
        assertThat(published).containsExactly(LivenessState.BROKEN);
        assertThat(stuckGroups()).isOne();

        check(1, 8, true);
        assertThat(published).containsExactly(LivenessState.BROKEN, LivenessState.CORRECT);
        assertThat(stuckGroups()).isZero();
    }

    @Test
    void repeatsTheTransferWhileTheGroupIsStuck() {
        check(PATIENCE + TRANSFER_INTERVAL, 7, true);
        verify(group).abdicate();

        check(1, 7, true);
        verify(group, times(2)).abdicate();
    }

    @Test
    void slowOrIdleWorkerIsNotStuck() {
        check(PATIENCE, 7, true);
        check(PATIENCE, 8, true);
        check(3 * PATIENCE, 8, false);
        check(PATIENCE, 8, true);

        assertThat(published).isEmpty();
        verify(group, never()).abdicate();
    }

    @Test
    void groupThatHasLeftTheNodeNoLongerBreaksLiveness() {
        check(PATIENCE + 1, 7, true);
        groups.remove(0);

        watchdog.check();

        assertThat(published).containsExactly(LivenessState.BROKEN, LivenessState.CORRECT);
    }
}
