package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.atLeastOnce;
import static org.mockito.Mockito.clearInvocations;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.BeanUtils;
import org.springframework.test.util.ReflectionTestUtils;

/** Tests the assumptions in {@code docs/internals/ratis.md} that no test of a feature would reveal as broken. */
@SystemTest
class RatisAssumptionsTest {

    @TempDir
    private Path directory;

    @Test
    void allPrivateMembersExist() {
        RatisInternals.verify();
    }

    @ParameterizedTest
    @CsvSource({
        "grpc/server/GrpcLogAppender, Follower failed (request=null",
        "grpc/server/GrpcLogAppender, Timed out {}appendEntries",
        "grpc/server/GrpcLogAppender, {} is interrupted",
        "grpc/server/GrpcLogAppender, Failed to resetClient",
        "grpc/server/GrpcLogAppender$AppendLogResponseHandler, received {} reply with term",
        "grpc/server/GrpcLogAppender$AppendLogResponseHandler, received {} reply with nextIndex",
        "grpc/GrpcUtil, Timed out gracefully shutting down connection",
        "server/impl/ServerState, as leader for {} since peerTerm",
        "server/impl/RaftServerProxy, not found."
    })
    void ratisContainsTheFilteredLogTexts(String type, String text) throws IOException {
        try (InputStream in = RaftServer.class.getResourceAsStream("/org/apache/ratis/" + type + ".class")) {
            assertThat(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1))
                    .withFailMessage("%s lacks the text \"%s\"", type, text)
                    .contains(text);
        }
    }

    @Test
    void theWatermarkIsWrittenAfterTheSegmentIsSynced() throws IOException {
        Path events = directory.resolve("events.jfr");
        try (LogCluster cluster = startNode();
                Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.enable("jdk.FileWrite").withoutThreshold().with("throttle", "off");
            // JDK 25 records positional writes only if reads are enabled as well.
            recording.enable("jdk.FileRead").withThreshold(Duration.ofHours(1));
            recording.start();
            cluster.commit(0);
            recording.stop();
            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events).stream()
                        .filter(event -> event.hasField("path")
                                && String.valueOf(event.getString("path")).contains(directory.toString()))
                        .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                        .map(event -> event.getEventType().getName() + " "
                                + Path.of(event.getString("path")).getFileName())
                        .filter(step -> step.contains("log_") || step.endsWith(LogWatermark.FILE_NAME)))
                .endsWith(
                        "jdk.FileWrite log_inprogress_0", "jdk.FileForce log_inprogress_0", "jdk.FileWrite watermark");
    }

    @Test
    void ratisReadsTheVoteThatAssentWrites() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 2, 1, Map.of())) {
            RaftStorageMetadata vote = RaftStorageMetadata.valueOf(41, RaftPeerId.valueOf("n2"));
            RaftServer.Division division = cluster.start(1).log(0).division();
            division.getRaftLog().persistMetadata(vote);
            assertThat(division.getRaftStorage()
                            .getStorageDir()
                            .getCurrentDir()
                            .toPath()
                            .resolve(VoteStorage.FILE_NAME))
                    .hasContent(VoteStorage.format(41, "n2"));
            cluster.kill(1);

            assertThat(cluster.start(1)
                            .log(0)
                            .division()
                            .getRaftStorage()
                            .getMetadataFile()
                            .getMetadata())
                    .isEqualTo(vote);
        }
    }

    @ParameterizedTest
    @CsvSource({"40, n1", "41,"})
    void aLateElectionDoesNotOverwriteAVote(long term, String votedFor) throws IOException {
        try (ScriptedReplica replica = new ScriptedReplica(directory)) {
            RaftStorageMetadata vote = RaftStorageMetadata.valueOf(41, RaftPeerId.valueOf("n2"));
            replica.raftLog().persistMetadata(vote);

            replica.raftLog().persistMetadata(RaftStorageMetadata.valueOf(term, RaftPeerId.getRaftPeerId(votedFor)));

            assertThat(replica.raftLog().loadMetadata()).isEqualTo(vote);
        }
    }

    /** The test holds the log's lock until Ratis's close and then its eviction would be waiting for it. */
    @Test
    void aReplicaClosesWhileItsCacheIsDueForEviction() throws Exception {
        Map<String, String> settings = Map.of("segment.cached-size", "1B", "close-timeout", "1h");
        try (LogCluster cluster = new LogCluster(directory, 1, 1, settings).startAll()) {
            cluster.commit(0);
            GroupLog replica = cluster.node(1).log(0);
            SegmentedRaftLog log = (SegmentedRaftLog) replica.division().getRaftLog();
            var lock = (ReentrantReadWriteLock) ReflectionTestUtils.getField(log, "lock");
            var eviction = (AwaitToRun) ReflectionTestUtils.getField(log, "cacheEviction");
            Thread evictor = (Thread) ((AtomicReference<?>) ReflectionTestUtils.getField(eviction, "daemon")).get();
            CompletableFuture<?> closed;
            try (var _ = log.readLock()) {
                closed = CompletableFuture.runAsync(() -> cluster.kill(1));
                eventually().until(() -> isClosing(lock));
                eventually().until(() -> {
                    eviction.signal();
                    return !evictor.isAlive() || lock.hasQueuedThread(evictor);
                });
            }

            assertThat(closed).succeedsWithin(LogCluster.MAX_WAIT);
        }
    }

    private static boolean isClosing(ReentrantReadWriteLock lock) {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> lock.hasQueuedThread(thread.getKey()))
                .flatMap(thread -> Stream.of(thread.getValue()))
                .anyMatch(frame -> frame.getMethodName().equals("close"));
    }

    @Test
    void aTransferAsksForTheFilesOfTheSnapshotForEveryChunk() throws Exception {
        try (LogCluster cluster = startNode()) {
            GroupLog log = cluster.node(1).log(0);
            log.machine().takeSnapshotNow();
            SnapshotInfo latest = log.machine().getLatestSnapshot();
            SnapshotInfo snapshot = mock(SnapshotInfo.class);
            when(snapshot.getFiles()).thenReturn(latest.getFiles());
            when(snapshot.getTermIndex()).thenReturn(latest.getTermIndex());
            int chunkBytes = 16;
            Class<?> type = Class.forName("org.apache.ratis.server.leader.InstallSnapshotRequests");
            var requests = (Iterable<?>) BeanUtils.instantiateClass(
                    type.getDeclaredConstructors()[0],
                    log.division(),
                    RaftPeerId.valueOf("n2"),
                    "id",
                    snapshot,
                    chunkBytes);
            assertThat(requests).hasSizeGreaterThan(latest.getFiles().size());

            for (var chunks = requests.iterator(); chunks.hasNext(); ) {
                clearInvocations(snapshot);
                chunks.next();
                verify(snapshot, atLeastOnce()).getFiles();
            }
        }
    }

    private LogCluster startNode() {
        LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll();
        cluster.commit(0, Records.founded());
        return cluster;
    }
}
