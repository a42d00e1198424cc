package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Worker;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which threads a real log reports as busy. */
@SystemTest
class LogWorkersTest {

    @TempDir
    private Path directory;

    private static List<String> busy(Log log) {
        return log.workers().stream().filter(Worker::busy).map(Worker::name).toList();
    }

    private static void append(Log log) {
        log.append(LogCluster.nextBatch(), log.leadership().term(), List.of());
    }

    @Test
    void stateMachineIsBusyWhileACommittedEntryWaitsForIt() {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            GroupLog log = cluster.node(cluster.pinLeader(0)).log(0);
            CompletableFuture<Void> released = new CompletableFuture<>();
            Log.Listener blocking = mock();
            doAnswer(call -> released.join()).when(blocking).applied(any(), anyLong(), anyLong(), any());
            log.listen(blocking);
            long blockedAt = log.appliedIndex() + 1;
            try {
                append(log);
                append(log);

                eventually()
                        .untilAsserted(() -> assertThat(log.workers())
                                .filteredOn(Worker::busy)
                                .containsExactly(new Worker("state machine", blockedAt, true)));
            } finally {
                released.complete(null);
            }
            eventually().until(() -> busy(log).isEmpty());
        }
    }

    @Test
    void writerIsBusyWhileItCannotFlush() {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            GroupLog log = cluster.node(cluster.pinLeader(0)).log(0);
            long flushed = cluster.commit(0).index();
            synchronized (log.logObserver()) {
                append(log);

                eventually()
                        .untilAsserted(() -> assertThat(log.workers())
                                .filteredOn(Worker::busy)
                                .containsExactly(new Worker("log writer", flushed, true)));
            }
            eventually().until(() -> busy(log).isEmpty());
        }
    }

    @Test
    void noWorkerIsBusyWhileTheLeaderWaitsForAMajority() {
        try (LogCluster cluster = new LogCluster(directory, 2, 1, Map.of()).startAll()) {
            int leader = cluster.pinLeader(0);
            GroupLog log = cluster.node(leader).log(0);
            long applied = cluster.commit(0).index();
            cluster.kill(3 - leader);

            append(log);

            eventually().until(() -> log.division().getRaftLog().getFlushIndex() > applied);
            eventually().until(() -> busy(log).isEmpty());
            assertThat(log.workers()).hasSize(3);
            assertThat(log.appliedIndex()).isEqualTo(applied);
        }
    }
}
