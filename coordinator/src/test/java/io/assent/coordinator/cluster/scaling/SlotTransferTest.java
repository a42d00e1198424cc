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
import io.assent.protocol.SystemTest;
import io.assent.protocol.state.Catalog.SlotMove;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a slot move adapts to the speed of its target's store. */
@SystemTest
class SlotTransferTest {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);
    private static final SlotMove MOVE = new SlotMove(1, new SlotRange(0, 99), 0, 1);

    private static Log leaderOf(int group, List<SlotRange> slots) {
        GroupState state = new GroupState(group);
        state.apply(new LogRecord.Founded(1, new IncarnationKey(new byte[IncarnationKey.LENGTH]), 0, slots), 1);
        state.apply(new LogRecord.Version(ClusterVersion.MINIMUM), 1);
        Log log = mock();
        when(log.state()).thenReturn(state);
        when(log.leadership()).thenReturn(new Log.Leadership(1, "n1", true));
        doAnswer(call -> state.apply(call.getArgument(2), 1, 1)).when(log).append(any(), anyLong(), any());
        return log;
    }

    private final Log source = leaderOf(0, List.of(new SlotRange(0, SlotRange.SLOTS - 1)));
    private final Log target = leaderOf(1, List.of());
    private final AtomicBoolean backlogged = new AtomicBoolean(true);
    private final Logs logs = mock();
    private SlotTransfer transfer;

    @BeforeEach
    void leadBothGroups() {
        when(target.isStoreBacklogged()).thenAnswer(call -> backlogged.get());
        when(logs.of(1)).thenReturn(Optional.of(target));
        LeaderRouting routing = mock();
        when(routing.ledHere(1)).thenReturn(Optional.of(mock(Group.class)));
        transfer = new SlotTransfer(mock(), logs, routing, mock());
    }

    @Test
    void moveStopsWaitingWhenTheSourceLosesItsLeadership() {
        AtomicBoolean leading = new AtomicBoolean(true);
        when(source.leadership()).thenAnswer(call -> new Log.Leadership(1, "n1", leading.get()));
        transfer.advance(source, MOVE);
        verify(logs, timeout(MAX_WAIT.toMillis()).atLeastOnce()).of(1);

        leading.set(false);

        await().atMost(MAX_WAIT).until(() -> transfer.status(source, MOVE).contains("retries after a failure"));
    }

    @Test
    void moveWaitsWhileTheTargetsStoreIsBacklogged() {
        assertThat(transfer.advance(source, MOVE)).isFalse();
        verify(logs, timeout(MAX_WAIT.toMillis()).atLeast(2)).of(1);

        assertThat(transfer.advance(source, MOVE)).isFalse();
        assertThat(transfer.status(source, MOVE)).contains("(0 of 100 slots)");
        verify(target).append(any(), anyLong(), any());
        backlogged.set(false);
        await().atMost(MAX_WAIT).until(() -> transfer.advance(source, MOVE));
    }
}
