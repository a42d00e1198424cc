package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the directories of a log are synced before it acknowledges. Flight Recorder observes the file operations. */
@SystemTest
class DirectorySyncTest {

    private static final Map<String, String> SMALL_SEGMENTS =
            Map.of("segment.size", "4KB", "segment.preallocated", "4KB");

    @TempDir
    private Path directory;

    @AutoClose
    private final Recording recording = new Recording();

    /** A write or a sync of a file or directory. */
    private record Operation(boolean sync, Path file, String thread) {

        static Operation of(RecordedEvent event) {
            return new Operation(
                    event.getEventType().getName().equals("jdk.FileForce"),
                    Path.of(event.getString("path")).normalize(),
                    event.getThread().getJavaName());
        }

        @Override
        public String toString() {
            return (sync ? "sync " : "write ") + file.getFileName();
        }
    }

    @BeforeEach
    void configureRecording() {
        recording.enable("jdk.FileForce").withoutThreshold();
        recording.enable("jdk.FileWrite").withoutThreshold().with("throttle", "off");
        // JDK 25 records positional writes only if reads are enabled as well.
        recording.enable("jdk.FileRead").withThreshold(Duration.ofHours(1));
    }

    @Test
    void everyReplicaSyncsTheDirectoryOnceForEachSegmentBeforeItRaisesTheWatermark() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, SMALL_SEGMENTS).startAll()) {
            GroupLog leader = cluster.node(cluster.pinLeader(0)).log(0);
            // An election can truncate a log, so the recording starts once the replicas agree.
            commitEverywhere(cluster, leader, Records.founded());
            recording.start();
            Path current = leader.division()
                    .getRaftStorage()
                    .getStorageDir()
                    .getCurrentDir()
                    .toPath();
            int segments = SegmentFile.ranges(current).size();
            for (int number = 1; SegmentFile.ranges(current).size() < segments + 2; number++) {
                commitEverywhere(cluster, leader, Records.decided(Records.id(0, 1, number)));
            }

            Map<String, List<Operation>> workers = stopRecording().stream()
                    .filter(operation -> operation.thread().contains("SegmentedRaftLogWorker"))
                    .collect(Collectors.groupingBy(Operation::thread));

            assertThat(workers).hasSize(3);
            workers.values().forEach(DirectorySyncTest::assertEachSegmentIsSyncedOnce);
        }
    }

    private static void commitEverywhere(LogCluster cluster, GroupLog leader, LogRecord record) {
        cluster.commit(0, record);
        long index = leader.appliedIndex();
        LogCluster.eventually()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> cluster.running().stream()
                        .allMatch(node -> node.log(0).division().getRaftLog().getFlushIndex() >= index));
    }

    /** Reduces a worker's operations to N for another segment, D for a directory sync and W for a raised watermark. */
    private static void assertEachSegmentIsSyncedOnce(List<Operation> operations) {
        StringBuilder steps = new StringBuilder();
        Path segment = null;
        for (Operation operation : operations) {
            String text = operation.toString();
            if (text.startsWith("write log_") && !operation.file().equals(segment)) {
                segment = operation.file();
                steps.append('N');
            } else if (text.equals("sync current")) {
                steps.append('D');
            } else if (text.equals("write watermark")) {
                steps.append('W');
            }
        }
        assertThat(steps).matches("NW+NDW{2,}NDW+");
    }

    @Test
    void aTruncationSyncsTheDirectoryAndSoDoesANewSegmentWithTheSameName() throws Exception {
        Path segment = Files.createDirectory(directory.resolve("current")).resolve("log_inprogress_5");
        LogWatermark watermark = new LogWatermark();
        watermark.open(directory, 5);
        recording.start();
        Files.createFile(segment);
        watermark.flush(5).get();
        watermark.flush(6).get();

        Future<Void> truncation = watermark.truncate(5);
        Files.delete(segment);
        truncation.get();
        Files.createFile(segment);
        watermark.flush(5).get();

        assertThat(stopRecording())
                .map(Operation::toString)
                .containsExactly(
                        "sync current",
                        "write watermark",
                        "write watermark",
                        // The truncation, which resets both copies of the watermark
                        "write watermark",
                        "write watermark",
                        "sync watermark",
                        "sync current",
                        // The new segment
                        "sync current",
                        "write watermark");
        watermark.close();
    }

    @Test
    void thePathToANewGroupIsSyncedBeforeItsFirstSegmentIsWritten() throws IOException {
        recording.start();
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            cluster.commit(0, Records.founded());
            Path groups = DataDirectory.groupsDirectoryOf(cluster.dataDir(1));
            Path group = GroupFiles.in(groups, cluster.groups().getFirst()).directory();

            assertThat(stopRecording().stream()
                            .takeWhile(operation -> !operation.toString().startsWith("write log_"))
                            .filter(Operation::sync)
                            .map(Operation::file)
                            .toList())
                    .containsSubsequence(group, groups, cluster.dataDir(1));
        }
    }

    private List<Operation> stopRecording() throws IOException {
        Path events = directory.resolve("events.jfr");
        recording.stop();
        recording.dump(events);
        return RecordingFile.readAllEvents(events).stream()
                .filter(event -> event.getEventType().getName().matches("jdk\\.File(Force|Write)")
                        && String.valueOf(event.getString("path")).startsWith(directory.toString()))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(Operation::of)
                .toList();
    }
}
