package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.MAX_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.assent.coordinator.node.FileDamage;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.TransactionStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Tests that a single node with a damaged file either starts with every decision or refuses to start and names a
 * remedy. The data directory is copied while the node runs, so the files are those of a killed process.
 */
@SystemTest
@TestInstance(Lifecycle.PER_CLASS)
class DamagedFilesTest {

    private static final List<TransactionId> DECIDED =
            IntStream.rangeClosed(1, 90).mapToObj(n -> Records.id(0, 1, n)).toList();
    private static final Set<FileDamage> ANY = EnumSet.allOf(FileDamage.class);
    private static final Set<FileDamage> NONE = Set.of();
    private static final Set<FileDamage> UNREADABLE =
            Set.of(FileDamage.DELETED, FileDamage.EMPTIED, FileDamage.HALVED, FileDamage.LAST_BYTE_CUT);
    private static final Set<FileDamage> FLIPPED_EARLY =
            Set.of(FileDamage.FIRST_BYTE_FLIPPED, FileDamage.MIDDLE_BYTE_FLIPPED);
    private static final Map<String, String> SETTINGS = Map.of(
            "segment.size", "4KB",
            "segment.preallocated", "4KB",
            "space.ballast", "4KB",
            "election.timeout-min", "50ms",
            "election.timeout-max", "100ms");

    /** Closing a node takes a second, during which it is idle. */
    private final ExecutorService threads = Executors.newFixedThreadPool(16);

    private Path directory;

    private Path image;

    /** Files, the damage after which the node must start, and the damage after which it may start or refuse. */
    private record Row(Set<FileDamage> tolerated, Set<FileDamage> either, List<Path> files) {
        Row(Set<FileDamage> tolerated, Set<FileDamage> either, Path... files) {
            this(tolerated, either, List.of(files));
        }
    }

    @BeforeAll
    void create(@TempDir Path temporary) throws IOException {
        directory = temporary;
        image = createImage("whole", Map.of());
    }

    @AfterAll
    void close() {
        threads.close();
    }

    @TestFactory
    Stream<DynamicTest> aNodeWithADamagedFileKeepsAllDecisionsOrRefusesToStart() throws IOException {
        Path group = groupIn(image);
        List<Path> segments = segmentsIn(image);
        assertThat(segments).hasSizeGreaterThan(3);
        List<Row> table = List.of(
                new Row(NONE, NONE, segments.getFirst()),
                new Row(NONE, NONE, segments.get(1)),
                new Row(NONE, NONE, segments.get(segments.size() - 2)),
                new Row(NONE, NONE, segments.getLast()),
                new Row(NONE, FLIPPED_EARLY, group.resolve("current/raft-meta")),
                new Row(UNREADABLE, ANY, group.resolve("current/raft-meta.conf")),
                new Row(Set.of(FileDamage.DELETED, FileDamage.FIRST_BYTE_FLIPPED), NONE, image.resolve("node")),
                new Row(
                        ANY,
                        NONE,
                        group.resolve("watermark"),
                        group.resolve("committed"),
                        group.resolve("incarnation"),
                        group.resolve("in_use.lock"),
                        image.resolve("lock"),
                        image.resolve("ballast")));
        try (Stream<Path> files = Files.walk(image)) {
            assertThat(files.filter(Files::isRegularFile).filter(file -> !segments.contains(file)))
                    .as("the table covers every kind of file")
                    .isSubsetOf(
                            table.stream().flatMap(row -> row.files().stream()).toList());
        }
        return run(image, table);
    }

    @TestFactory
    Stream<DynamicTest> aNodeWithAPurgedLogAndADamagedFileKeepsAllDecisionsOrRefusesToStart() throws IOException {
        Path purged = createImage("purged", Map.of("snapshot.threshold", "50"));
        List<Path> segments = segmentsIn(purged);
        return run(
                purged,
                List.of(
                        new Row(NONE, NONE, segments.get(segments.size() - 2)),
                        new Row(UNREADABLE, ANY, groupIn(purged).resolve("current/raft-meta.conf"))));
    }

    @Test
    void aHalfWrittenEntryIsDiscardedAndTheLogContinues() throws IOException {
        Path data = copyOf(image);
        SegmentFile open = SegmentFile.scanAll(groupIn(data).resolve("current")).getLast();
        byte[] bytes = Files.readAllBytes(open.path());
        Files.write(open.path(), Arrays.copyOf(bytes, open.validBytes()));
        Files.write(open.path(), Arrays.copyOfRange(bytes, 8, 60), StandardOpenOption.APPEND);
        Files.write(open.path(), new byte[1024], StandardOpenOption.APPEND);

        assertThat(start(data)).isNull();
        assertThat(SegmentFile.scanAll(groupIn(data).resolve("current"))).allMatch(SegmentFile::isIntact);
    }

    /** Ratis keeps that copy only until it has applied the first entry that lists the members. */
    @Test
    void aNodeIgnoresRatisCopyOfTheInitialMembers() throws IOException {
        Path data = copyOf(image);
        Files.delete(groupIn(data).resolve("current/raft-meta.conf"));
        Files.write(groupIn(data).resolve("current/raft-meta.bootstrap"), new byte[0]);

        assertThat(start(data)).isNull();
    }

    @Test
    void aNodeStopsIfItCannotPersistTheGroupMembership() throws IOException {
        Path data = copyOf(image);
        Files.createDirectories(groupIn(data).resolve("current/raft-meta.conf.tmp/obstacle"));
        Node node = new LogCluster(directory, 1, 1, SETTINGS).create(topology(data));
        node.raft().start();
        try {
            await().atMost(MAX_WAIT).until(() -> !node.fatalErrors().isEmpty());
            assertThat(node.fatalErrors().getFirst()).contains("can no longer be written");
        } finally {
            node.raft().closeAbruptly();
        }
    }

    @Test
    void aRunningNodeWhoseLogIsDeletedSavesASnapshotAndStops() throws IOException {
        Path data = copyOf(image);
        LogCluster cluster = new LogCluster(directory, 1, 1, SETTINGS);
        Node node = cluster.start(1, cluster.create(topology(data)));
        try {
            cluster.commit(0);
            for (Path segment : segmentsIn(data)) {
                Files.delete(segment);
            }
            await().atMost(MAX_WAIT).until(() -> !node.fatalErrors().isEmpty());
            assertThat(node.fatalErrors().getFirst()).contains("was deleted", "saved in a snapshot");
        } finally {
            node.raft().closeAbruptly();
        }
        assertThat(start(data)).isNull();
    }

    @Test
    void aLogBehindALinkIsNeitherRestoredNorReplaced() throws IOException {
        Path data = copyOf(image);
        Path moved = Files.move(data.resolve("raft"), directory.resolve("other-disk"));
        Files.createSymbolicLink(data.resolve("raft"), moved);
        Topology plain = topology(data);
        Topology restoring = TestTopology.of("n1", data, plain.peers(), plain.groups(), false, directory);
        Topology joining = TestTopology.of("n1", data, plain.peers(), plain.groups(), true, null);

        assertThat(List.of(LocalReplica.of(restoring, null), LocalReplica.of(joining, null)))
                .containsOnly(new LocalReplica("n1", new StartDecision.Resume("n1")));
        assertThat(start(data)).isNull();

        FileSystemUtils.deleteRecursively(moved);
        assertThatThrownBy(() -> LocalReplica.of(restoring, null)).hasMessageContaining("which does not exist");
    }

    @Test
    void aCopyOfTheOpenSegmentIsNamedAtStartup() throws IOException {
        Path data = copyOf(image);
        Path open = segmentsIn(data).getLast();
        Path copy = Files.copy(open, Path.of(open + ".bak"));

        assertThat(start(data)).hasMessageContaining(copy.toString());
    }

    @Test
    void aRunningNodeReplacesADeletedSnapshot() throws IOException {
        Path data = copyOf(image);
        try (LogCluster cluster = new LogCluster(directory, 1, 1, SETTINGS)) {
            GroupStateMachine machine =
                    cluster.start(1, cluster.create(topology(data))).log(0).machine();
            cluster.commit(0);
            machine.takeSnapshotNow();
            FileSystemUtils.deleteRecursively(
                    machine.snapshots().getLatestSnapshot().path());
            cluster.commit(0);

            await().atMost(MAX_WAIT)
                    .until(() ->
                            Files.exists(machine.snapshots().getLatestSnapshot().path()));
        }
        assertThat(start(data)).isNull();
    }

    private Stream<DynamicTest> run(Path source, List<Row> table) {
        List<DynamicTest> tests = new ArrayList<>();
        for (Row row : table) {
            for (FileDamage damage : FileDamage.values()) {
                Future<?> result = threads.submit(() -> {
                    check(source, row, damage);
                    return null;
                });
                tests.add(dynamicTest(
                        row.files().stream().map(Path::getFileName).toList() + " " + damage,
                        () -> result.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS)));
            }
        }
        return tests.stream();
    }

    private Path copyOf(Path source) throws IOException {
        Path copy = Files.createTempDirectory(directory, "copy");
        FileSystemUtils.copyRecursively(source, copy);
        return copy;
    }

    private void check(Path source, Row row, FileDamage damage) throws IOException {
        Path data = copyOf(source);
        for (Path each : row.files()) {
            damage.applyTo(data.resolve(source.relativize(each)));
        }
        Path file = data.resolve(source.relativize(row.files().getFirst()));
        byte[] damaged = Files.exists(file) ? Files.readAllBytes(file) : null;
        String name = file.getFileName() + " " + damage;

        StartupRefusedException refusal = start(data);

        if (row.tolerated().contains(damage)) {
            assertThat(refusal).as(name).isNull();
        } else if (refusal != null || !row.either().contains(damage)) {
            assertThat(refusal).as(name).hasMessageContaining((damaged == null ? data : file).toString());
            assertThat(refusal.action()).as(name).containsAnyOf("assent.cluster.restore", "Delete that file");
            if (damaged != null) {
                assertThat(file).as(name).hasBinaryContent(damaged);
            }
        }
    }

    /** Starts a node, and checks that it has every decision and accepts entries. Returns its refusal, if any. */
    private @Nullable StartupRefusedException start(Path data) {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, SETTINGS)) {
            Node node = cluster.start(1, cluster.create(topology(data)));
            cluster.commit(0);
            assertThat(DECIDED).allMatch(id -> node.log(0).state().read(id) instanceof TransactionStatus.Open);
            return null;
        } catch (StartupRefusedException e) {
            return e;
        }
    }

    private Path createImage(String name, Map<String, String> overrides) throws IOException {
        Map<String, String> settings = new HashMap<>(SETTINGS);
        settings.putAll(overrides);
        settings.put("election.step-down-wait", "1h"); // A single node steps down after a pause of this length.
        Path live = directory.resolve(name + "-live");
        Path copy = directory.resolve(name);
        try (LogCluster cluster = new LogCluster(directory, 1, 1, settings)) {
            Node node = cluster.start(1, cluster.create(topology(live)));
            cluster.commit(0, Records.founded());
            for (int i = 1; i <= DECIDED.size(); i++) {
                cluster.commit(0, Records.decided(DECIDED.get(i - 1)));
                if (i == 60 && overrides.containsKey("snapshot.threshold")) {
                    await().atMost(MAX_WAIT)
                            .until(() -> node.log(0).division().getRaftLog().getStartIndex() > 0);
                    cluster.commit(0); // The log worker deletes the purged segments before it writes this entry.
                }
            }
            node.log(0).syncCommitRecord(); // Otherwise the incarnation is written only after a second.
            FileSystemUtils.copyRecursively(live, copy);
        }
        FileSystemUtils.deleteRecursively(copy.resolve("store"));
        return copy;
    }

    private static Topology topology(Path data) {
        return TestTopology.of(
                "n1",
                data,
                List.of(new Topology.Peer("n1", "127.0.0.1:0")),
                List.of(new Topology.Group(0, List.of("n1"))));
    }

    private static Path groupIn(Path data) {
        return GroupFiles.in(data.resolve("raft"), topology(data).groups().getFirst())
                .directory();
    }

    private static List<Path> segmentsIn(Path data) throws IOException {
        return SegmentFile.scanAll(groupIn(data).resolve("current")).stream()
                .map(SegmentFile::path)
                .toList();
    }
}
