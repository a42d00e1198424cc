package io.assent.coordinator.paxos.storage;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.node.Watermark;
import io.assent.protocol.paxoscommit.AcceptorRecord;
import io.assent.protocol.paxoscommit.AcceptorRecordCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An append-only log of acceptor records, split into segment files. Only the newest segment is written, and only the
 * oldest is deleted. Records are durable when {@link #append} returns.
 *
 * <p>After any method has thrown, the log must not be written again, because the state of a file is unknown after a
 * failed fsync. Not thread-safe.
 */
final class SegmentLog implements AutoCloseable {

    private final StorageDirectory directory;
    private final StorageFiles files;
    private final Frames frames;
    private final Watermark watermark;
    private @Nullable FileChannel channel;
    private long sequence;
    private long size;

    private SegmentLog(StorageDirectory directory, StorageFiles files, Watermark watermark) {
        this.directory = directory;
        this.files = files;
        this.frames = new Frames(directory.self().incarnation());
        this.watermark = watermark;
    }

    /**
     * Opens the log and replays all segments. Truncates a torn tail, provided that no reply was based on it.
     *
     * @param target receives each record with its segment number
     * @throws StartupRefusedException if records on which replies were based are damaged
     */
    static SegmentLog open(StorageDirectory directory, StorageFiles files, BiConsumer<Integer, AcceptorRecord> target) {
        try {
            Path file = directory.watermark();
            long acknowledged = Watermark.read(file)
                    .orElseThrow(() -> StartupRefusedException.dataLost("The file " + file
                            + " is missing or damaged, so the acceptor's records cannot be verified."));
            SegmentLog log =
                    new SegmentLog(directory, files, new Watermark(files.open(file, StandardOpenOption.WRITE)));
            try {
                log.replay(acknowledged, target);
            } catch (IOException | RuntimeException e) {
                log.close();
                throw e;
            }
            return log;
        } catch (IOException e) {
            throw LockedDirectory.unusable(directory.watermark().resolveSibling("."), e);
        }
    }

    private void replay(long acknowledged, BiConsumer<Integer, AcceptorRecord> target) throws IOException {
        for (int number = directory.oldest(); number <= directory.newest(); number++) {
            byte[] bytes = Files.readAllBytes(directory.segment(number));
            if (number == directory.oldest() && number > 1) {
                // Earlier segments have been deleted, so take the sequence number from this one's first frame.
                sequence = sequenceOfFirst(bytes) - 1;
            }
            Frames.Scan scan = frames.scan(bytes, sequence + 1);
            if (number > 1 && scan.payloads().isEmpty()) {
                throw damaged(number, 0, "where the segment's first record must be");
            }
            for (byte[] payload : scan.payloads()) {
                sequence++;
                apply(number, payload, target);
            }
            if (scan.end() < bytes.length && (number < directory.newest() || scan.validFrameFollows())) {
                throw damaged(number, scan.end(), "and valid records follow");
            }
            size = scan.end();
        }
        if (sequence < acknowledged) {
            throw damaged(
                    directory.newest(),
                    size,
                    "and the log ends at frame " + sequence + " although frame " + acknowledged + " was acknowledged");
        }
        FileChannel newest = files.open(directory.segment(directory.newest()), StandardOpenOption.WRITE);
        channel = newest;
        newest.truncate(size);
        // Records written but not synced before a crash are now part of the state, and replies will rely on them.
        newest.force(true);
        watermark.raise(sequence);
    }

    private void apply(int number, byte[] payload, BiConsumer<Integer, AcceptorRecord> target) {
        try {
            AcceptorRecordCodec.decode(payload).forEach(record -> target.accept(number, record));
        } catch (RuntimeException e) {
            throw new StartupRefusedException(
                    "A record in " + directory.segment(number) + " cannot be applied: " + e.getMessage() + ".",
                    "If a newer version wrote it, run that version. Do not change the file.",
                    e);
        }
    }

    private static long sequenceOfFirst(byte[] bytes) {
        return bytes.length < Frames.HEADER_BYTES ? 0 : ByteBuffer.wrap(bytes).getLong(Integer.BYTES + Integer.BYTES);
    }

    private StartupRefusedException damaged(int number, long offset, String detail) {
        Path segment = directory.segment(number);
        return StartupRefusedException.dataLost("The acceptor's records in " + segment + " are damaged at byte "
                + offset + ", " + detail + ". This is not an interrupted write, so promises may have been lost.");
    }

    /** Appends records to the newest segment as one frame and syncs them to disk. */
    void append(List<AcceptorRecord> records) throws IOException {
        FileChannel newest = channel();
        size += write(newest, size, records);
        newest.force(false);
        watermark.raise(sequence);
    }

    private int write(FileChannel target, long offset, List<AcceptorRecord> records) throws IOException {
        ByteBuffer frame = frames.encode(++sequence, AcceptorRecordCodec.encode(records));
        int length = frame.remaining();
        long position = offset;
        while (frame.hasRemaining()) {
            position += target.write(frame, position);
        }
        return length;
    }

    /** Starts a new segment whose first frame holds the given records. */
    void roll(List<AcceptorRecord> first) throws IOException {
        int next = directory.newest() + 1;
        Path file = directory.segment(next);
        FileChannel nextChannel = files.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try {
            size = write(nextChannel, 0, first);
            nextChannel.force(true);
            DurableFiles.forceDirectory(file.resolveSibling("."));
            directory.writeSegmentRange(directory.oldest(), next);
            watermark.raise(sequence);
        } finally {
            channel().close();
            channel = nextChannel;
        }
    }

    private FileChannel channel() {
        return Objects.requireNonNull(channel, "The acceptor's log is not open");
    }

    /** Reads the records of the oldest segment. */
    List<AcceptorRecord> readOldest() throws IOException {
        byte[] bytes = Files.readAllBytes(directory.segment(directory.oldest()));
        Frames.Scan scan = frames.scan(bytes, sequenceOfFirst(bytes));
        if (scan.end() < bytes.length) {
            throw new IOException("The segment " + directory.segment(directory.oldest()) + " is damaged at byte "
                    + scan.end() + ", although it was intact when last read");
        }
        return scan.payloads().stream()
                .flatMap(payload -> AcceptorRecordCodec.decode(payload).stream())
                .toList();
    }

    /** Deletes the oldest segment. The caller must first append again any state from it that is still needed. */
    void deleteOldest() throws IOException {
        int oldest = directory.oldest();
        directory.writeSegmentRange(oldest + 1, directory.newest());
        Files.delete(directory.segment(oldest));
    }

    int oldest() {
        return directory.oldest();
    }

    int newest() {
        return directory.newest();
    }

    /** Returns the size of the newest segment in bytes. */
    long size() {
        return size;
    }

    @Override
    public void close() throws IOException {
        try (watermark) {
            FileChannel open = channel;
            channel = null;
            if (open != null) {
                open.close();
            }
        }
    }
}
