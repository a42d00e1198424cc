package io.assent.coordinator.cluster.scaling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.state.Catalog.SlotMove;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that a slot move adapts to the speed of its target's store. */
class SlotTransferTest {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);
    private static final SlotMove MOVE = new SlotMove(1, new SlotRange(0, 99), 0, 1);

    private static Log leaderOf(int group, List<SlotRange> slots) {
        GroupState state = new GroupState(group);
        state.apply(new LogRecord.Founded(1, new IncarnationKey(new byte[IncarnationKey.LENGTH]), 0, slots), 1);
        state.apply(new LogRecord.Version(ClusterVersion.MEMBERSHIP), 1);
        Log log = mock();
        when(log.state()).thenReturn(state);
        when(log.leadership()).thenReturn(new Log.Leadership(1, "n1", true));
        doAnswer(call -> state.apply(call.getArgument(2), 1, 1)).when(log).append(any(), anyLong(), any());
        return log;
    }

    @Test
    void moveWaitsWhileTheTargetsStoreIsBacklogged() {
        Log source = leaderOf(0, List.of(new SlotRange(0, SlotRange.SLOTS - 1)));
        Log target = leaderOf(1, List.of());
        AtomicBoolean backlogged = new AtomicBoolean(true);
        when(target.isStoreBacklogged()).thenAnswer(call -> backlogged.get());
        Logs logs = mock();
        when(logs.of(1)).thenReturn(Optional.of(target));
        LeaderRouting routing = mock();
        when(routing.ledHere(1)).thenReturn(Optional.of(mock(Group.class)));
        SlotTransfer transfer = new SlotTransfer(mock(), logs, routing, mock());

        assertThat(transfer.advance(source, MOVE)).isFalse();
        verify(logs, timeout(MAX_WAIT.toMillis()).atLeast(2)).of(1);

        assertThat(transfer.advance(source, MOVE)).isFalse();
        assertThat(transfer.status(source, MOVE)).contains("(0 of 100 slots)");
        verify(target).append(any(), anyLong(), any());
        backlogged.set(false);
        await().atMost(MAX_WAIT).until(() -> transfer.advance(source, MOVE));
    }
}
