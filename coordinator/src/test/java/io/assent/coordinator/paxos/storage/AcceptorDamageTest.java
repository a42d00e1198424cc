package io.assent.coordinator.paxos.storage;

import static io.assent.coordinator.paxos.storage.Stores.copy;
import static io.assent.coordinator.paxos.storage.Stores.hasVote;
import static io.assent.coordinator.paxos.storage.Stores.open;
import static io.assent.coordinator.paxos.storage.Stores.segments;
import static io.assent.coordinator.paxos.storage.Stores.send;
import static io.assent.coordinator.paxos.storage.Stores.vote;
import static io.assent.coordinator.paxos.storage.Stores.votes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.coordinator.node.FileDamage;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TestIds;
import io.assent.protocol.paxoscommit.Acceptor;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a Paxos Commit acceptor opens vote storage that was damaged while the acceptor was stopped.
 *
 * <p>Each test starts with two copies of a storage that holds forty writes of one vote and a last write of ten votes.
 * In the copy {@code acknowledged}, the watermark file records the last write as synced, so it must not be lost. In the
 * copy {@code unacknowledged}, it does not, so that write may be discarded.
 */
@SystemTest
@Tag("Q1")
class AcceptorDamageTest {

    private static final int SINGLE = 40;
    private static final int IN_LAST = 10;
    private static final int IN_SEVERAL = 90;

    @TempDir
    private Path directory;

    private Path acknowledged;
    private Path unacknowledged;
    private int lastFrame;

    @BeforeEach
    void fill() throws IOException {
        acknowledged = directory.resolve("acknowledged");
        AcceptorStoreSettings big =
                new AcceptorStoreSettings(acknowledged, Stores.REPLICA, TestIds.GROUP, 1 << 20, 10_000, 1024);
        try (AcceptorStore store = AcceptorStore.open(big, null, (reason, cause) -> {})) {
            for (int i = 0; i < SINGLE; i++) {
                send(store, vote(i));
            }
        }
        Path watermark = directory.resolve("watermark-before");
        Files.copy(acknowledged.resolve("watermark"), watermark);
        long size = Files.size(newest(acknowledged));
        appendOneFrame();
        lastFrame = (int) (Files.size(newest(acknowledged)) - size);
        unacknowledged = copy(acknowledged, directory.resolve("before"));
        Files.copy(watermark, unacknowledged.resolve("watermark"), StandardCopyOption.REPLACE_EXISTING);
    }

    /** Appends ten votes directly to the segment log, which guarantees that they share one frame. */
    private void appendOneFrame() throws IOException {
        AcceptorStoreSettings big =
                new AcceptorStoreSettings(acknowledged, Stores.REPLICA, TestIds.GROUP, 1 << 20, 10_000, 1024);
        try (StorageDirectory held = StorageDirectory.open(big, new StorageFiles(), null, () -> 1);
                SegmentLog log = SegmentLog.open(held, new StorageFiles(), (segment, record) -> {})) {
            log.append(IntStream.range(SINGLE, SINGLE + IN_LAST)
                    .mapToObj(i -> new Acceptor(held.self(), big.group())
                            .on(held.self(), vote(i))
                            .record())
                    .toList());
        }
    }

    private static Path newest(Path storage) {
        return segments(storage).getLast();
    }

    private static void cut(Path storage, long bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(newest(storage), StandardOpenOption.WRITE)) {
            channel.truncate(channel.size() - bytes);
        }
    }

    private static void flip(Path file, long at, int bit) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) at] ^= (byte) (1 << bit);
        Files.write(file, bytes);
    }

    private Path copyOf(Path of, String name) throws IOException {
        return copy(of, directory.resolve(name));
    }

    private static void assertRefused(Path storage, String why) throws IOException {
        byte[] found = Files.readAllBytes(newest(storage));
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> open(storage))
                .withMessageContaining(why)
                .satisfies(e -> assertThat(e.action()).contains("Do not change the file"));
        assertThat(newest(storage)).as("a rejected segment is left unchanged").hasBinaryContent(found);
    }

    private static void assertHasVotes(Path storage, int count) {
        try (AcceptorStore store = open(storage)) {
            assertThat(votes(store, LongStream.range(0, SINGLE + IN_LAST)))
                    .containsExactlyElementsOf(
                            LongStream.range(0, count).boxed().toList());
            send(store, vote(1_000));
        }
        try (AcceptorStore store = open(storage)) {
            assertThat(hasVote(store, 1_000)).isTrue();
        }
    }

    @Test
    void discardsATruncatedLastWriteThatWasNeverAcknowledged() throws IOException {
        for (int cut = 1; cut <= lastFrame; cut += cut < 24 ? 1 : 79) {
            Path storage = copyOf(unacknowledged, "cut-" + cut);
            cut(storage, cut);
            assertHasVotes(storage, SINGLE);
        }
        assertHasVotes(copyOf(unacknowledged, "whole"), SINGLE + IN_LAST);
    }

    @Test
    void refusesToOpenIfAnAcknowledgedWriteIsTruncated() throws IOException {
        for (int cut = 1; cut <= 4096; cut += cut < 24 || Math.abs(cut - lastFrame) < 3 ? 1 : 197) {
            Path storage = copyOf(acknowledged, "cut-" + cut);
            cut(storage, cut);
            assertRefused(storage, "was acknowledged");
            if (cut > lastFrame) {
                Path older = copyOf(unacknowledged, "older-" + cut);
                cut(older, cut);
                assertRefused(older, "was acknowledged");
            }
        }
    }

    /** The pages of a write reach the disk in any order, so intact records may follow the missing pages. */
    @Test
    void discardsAnUnacknowledgedLastWriteWhoseFirstPagesAreMissing() throws IOException {
        Path storage = copyOf(unacknowledged, "hole");
        Path segment = newest(storage);
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, bytes.length - lastFrame, bytes.length - lastFrame / 2, (byte) 0);
        Files.write(segment, bytes);
        assertHasVotes(storage, SINGLE);
    }

    @Test
    void refusesToOpenIfValidRecordsFollowAFlippedBit() throws IOException {
        Random random = new Random(17);
        long size = Files.size(newest(acknowledged));
        for (int i = 0; i < 40; i++) {
            Path storage = copyOf(acknowledged, "flip-" + i);
            flip(newest(storage), random.nextLong(size - lastFrame), random.nextInt(8));
            assertRefused(storage, "valid records follow");
        }
    }

    @Test
    void refusesToOpenIfTheLastAcknowledgedRecordHasAFlippedBit() throws IOException {
        long size = Files.size(newest(acknowledged));
        for (int i = 1; i <= lastFrame; i += 29) {
            Path storage = copyOf(acknowledged, "flip-" + i);
            flip(newest(storage), size - i, i % 8);
            assertRefused(storage, "was acknowledged");
        }
    }

    @Test
    void refusesToOpenASegmentCopiedFromAnotherAcceptor() throws IOException {
        Path other = directory.resolve("other");
        try (AcceptorStore store = open(other)) {
            send(store, vote(1));
        }
        Path storage = copyOf(acknowledged, "mixed");
        Files.copy(newest(other), newest(storage), StandardCopyOption.REPLACE_EXISTING);
        assertRefused(storage, "was acknowledged");
    }

    @Test
    void storageWithAnyDamagedFileOpensWithAllVotesOrRefusesToOpenAndNamesTheRemedy() throws IOException {
        Path storage = withSeveralSegments();
        List<Path> files;
        try (Stream<Path> list = Files.list(storage)) {
            files = list.map(Path::getFileName).toList();
        }
        for (Path file : files) {
            for (FileDamage damage : FileDamage.values()) {
                Path damaged = copyOf(storage, file + "-" + damage);
                damage.applyTo(damaged.resolve(file));
                try (AcceptorStore store = open(damaged)) {
                    assertThat(votes(store, LongStream.range(0, IN_SEVERAL)))
                            .as("%s %s", file, damage)
                            .hasSize(IN_SEVERAL);
                } catch (StartupRefusedException e) {
                    assertThat(e).hasMessageContaining(damaged.toString());
                    assertThat(e.action()).as(e.getMessage()).contains("assent.cluster.join");
                }
            }
        }
    }

    /** Segments outside the range that the file states are deleted as the remains of a crash. */
    @Test
    void refusesToOpenDamagedMetadataWithoutDeletingSegments() throws IOException {
        Path storage = withSeveralSegments();
        List<Path> segments = segments(storage);
        Path metadata = storage.resolve("acceptor");
        Files.writeString(metadata, Files.readString(metadata).replace("oldest=1", "oldest=3"));

        assertRefused(storage, "does not match its checksum");
        assertThat(segments(storage)).isEqualTo(segments);
    }

    private Path withSeveralSegments() {
        Path storage = directory.resolve("segmented");
        try (AcceptorStore store = open(storage)) {
            IntStream.range(0, IN_SEVERAL).forEach(i -> send(store, vote(i)));
        }
        assertThat(segments(storage)).hasSizeGreaterThan(2);
        return storage;
    }

    @Test
    void refusesToOpenIfAFileIsMissingOrAnOlderSegmentIsDamaged() throws IOException {
        Path storage = directory.resolve("several");
        try (AcceptorStore store = open(storage)) {
            List<CompletableFuture<?>> replies = IntStream.range(0, 200)
                    .mapToObj(i -> store.submit(vote(i)))
                    .<CompletableFuture<?>>map(it -> it)
                    .toList();
            replies.forEach(CompletableFuture::join);
            send(store, vote(300));
            IntStream.range(400, 440).forEach(i -> send(store, vote(i)));
        }
        assertThat(segments(storage)).hasSizeGreaterThan(2);
        for (Path segment : segments(storage)) {
            Path lost = copyOf(storage, "lost-" + segment.getFileName());
            Files.delete(lost.resolve(segment.getFileName()));
            assertThatExceptionOfType(StartupRefusedException.class)
                    .isThrownBy(() -> open(lost))
                    .withMessageContaining("is missing");
        }
        Path middle = copyOf(storage, "middle");
        flip(segments(middle).get(1), 700, 3);
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> open(middle))
                .withMessageContaining("damaged at byte");
        Path withoutWatermark = copyOf(storage, "blind");
        Files.delete(withoutWatermark.resolve("watermark"));
        assertThatExceptionOfType(StartupRefusedException.class).isThrownBy(() -> open(withoutWatermark));
        open(copyOf(storage, "whole")).close();
    }
}
