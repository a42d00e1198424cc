package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doNothing;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.coordinator.paxos.PaxosCommit;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the shutdown and the failure of a group's event loop. */
class GroupRuntimeTest {

    @Test
    void aLeaderWhoseDiskIsLowStillDrainsAndTransfersBeforeItStops() throws Exception {
        // The long drain timeout ensures that only the loss of leadership completes the drain.
        LeaderFixture fixture = LeaderFixture.founded(
                new RuntimeLimits(1_000, 100, 100, 10, 100, 100, Duration.ofHours(1), Duration.ofMinutes(5)));
        TransactionId unknown = fixture.begin();
        Log log = spy(fixture.log);
        doNothing().when(log).listen(any());
        doReturn(new Log.Status(log.leadership(), true, false, List.of()))
                .when(log)
                .status();
        CompletableFuture<Void> transfer = new CompletableFuture<>();
        doReturn(transfer).when(log).handOver(any());
        try (GroupRuntime runtime = new GroupRuntime(
                0, log, fixture.delivery, access -> new PaxosCommit(access, fixture.acceptors), fixture.settings)) {
            runtime.start((reason, cause) -> {});
            runtime.gained(1);
            runtime.commit(unknown, List.of(), Group.Await.DECISION, null)
                    .get(1, TimeUnit.MINUTES); // Awaits the leader.

            CompletableFuture<?> drained = runtime.drain();

            assertThat(drained).isNotDone();
            verify(log, timeout(60_000)).handOver(any());
            runtime.lost();
            drained.get(1, TimeUnit.MINUTES);
        }
    }

    @Test
    void reportsAFatalFailureWhenTheEventLoopDies() throws Exception {
        LeaderFixture fixture = LeaderFixture.founded();
        Log log = mock(Log.class);
        when(log.state()).thenThrow(new OutOfMemoryError("no heap"));
        CompletableFuture<String> ended = new CompletableFuture<>();
        try (GroupRuntime runtime = new GroupRuntime(
                3, log, fixture.delivery, access -> new PaxosCommit(access, fixture.acceptors), fixture.settings)) {
            runtime.start((reason, cause) -> ended.complete(reason + " " + cause.getMessage()));
            runtime.gained(2);

            assertThat(ended.get(1, TimeUnit.MINUTES)).isEqualTo("The event loop of group 3 failed. no heap");
        }
    }
}
