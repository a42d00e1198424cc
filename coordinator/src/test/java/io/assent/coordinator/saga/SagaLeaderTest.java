package io.assent.coordinator.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyBoolean;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.SystemTest;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the timers of a saga leader on the test's thread, with a group that applies each record immediately. */
@SystemTest
class SagaLeaderTest {

    private static final long TERM = 1;

    private LeaderResponse response = new LeaderResponse.Barrier(1, TERM);

    private Group group() {
        GroupState state = new GroupState(0);
        IncarnationKey key = new IncarnationKey(new byte[IncarnationKey.LENGTH]);
        state.apply(new LogRecord.Founded(1, key, 0, List.of(new SlotRange(0, SlotRange.SLOTS - 1))), TERM);
        state.apply(new LogRecord.Version(ClusterVersion.MINIMUM), TERM);
        Group group = mock();
        when(group.state()).thenReturn(state);
        when(group.leadership()).thenReturn(new Log.Leadership(TERM, "n1", true));
        when(group.write(any(), anyLong(), anyBoolean())).thenAnswer(call -> {
            state.apply(call.getArgument(0, LogRecord.class), TERM);
            return CompletableFuture.completedFuture(response);
        });
        return group;
    }

    @Test
    void cancelsAnOverdueSagaWhoseWriteFailedAfterItWasApplied() {
        SagaCounters counters = new SagaCounters(new SimpleMeterRegistry());
        Duration day = Duration.ofDays(1);
        SagaLeader leader = new SagaLeader(
                group(),
                TERM,
                new SagaLeader.Context(
                        new SteadyClock(),
                        mock(),
                        counters,
                        Runnable::run,
                        day,
                        day,
                        new HeapAllowance(Long.MAX_VALUE)));
        leader.tick();
        response = LeaderResponse.Plain.LEADER_CHANGED;
        assertThatThrownBy(() -> leader.start("http://127.0.0.1/lra-coordinator", "trip", "", 0))
                .isInstanceOf(NotLeaderException.class);
        assertThat(leader.rows().count(SagaPhase.ACTIVE)).isOne();
        response = new LeaderResponse.Barrier(2, TERM);

        leader.tick();

        assertThat(leader.rows().count(SagaPhase.FINISHED)).isOne();
    }
}
