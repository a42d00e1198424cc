package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The result of scanning one segment of a Ratis log, without changing it.
 *
 * <p>A segment is a header followed by entries of the form {@code varint length | entry | crc32c}. The segment that is
 * being written is named {@code log_inprogress_<first>} and ends in preallocated zeros. Ratis syncs it and renames it
 * to {@code log_<first>-<last>} before it creates the next one.
 *
 * @param first the first index according to the file name
 * @param declaredNext the index after the last one according to the file name, or {@link #OPEN}
 * @param next the index after the leading valid entries
 * @param validBytes the offset at which those entries end
 * @param tail what follows them
 * @param lastTerm the term of the last valid entry, or 0
 * @param configurations the valid entries that list the group's members
 */
record SegmentFile(
        Path path,
        long first,
        long declaredNext,
        long next,
        int validBytes,
        Tail tail,
        long lastTerm,
        List<LogEntryProto> configurations) {

    private static final long OPEN = Long.MAX_VALUE;
    private static final Pattern NAME = Pattern.compile("log_(?:inprogress_(\\d{1,18})|(\\d{1,18})-(\\d{1,18}))");

    /** Ratis accepts any extension after the name of an open segment. */
    private static final Pattern COPY = Pattern.compile("log_inprogress_\\d+\\..*");

    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    /** Ratis syncs the log after this many entries at the latest. */
    private static final int MAX_UNSYNCED_ENTRIES = RaftServerConfigKeys.Log.FORCE_SYNC_NUM_DEFAULT;

    /** The first byte of every encoded entry: the protobuf tag of its term. */
    private static final byte TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;

    /** What follows the valid entries of a segment. */
    enum Tail {
        /** Nothing, or only zeros. */
        EMPTY,
        /** The beginning of an entry that the end of the file cuts off. Releases up to 79a2395 ignore it. */
        CUT_OFF,
        /** Other invalid bytes that an interrupted write can explain. */
        INVALID,
        /** Invalid bytes that must have been synced, because the segment was closed or written further afterwards. */
        DAMAGED
    }

    private record Frame(LogEntryProto entry, int end) {}

    /** Scans the segments in a directory, and returns them in the order of their first index. */
    static List<SegmentFile> scanAll(Path directory) throws IOException {
        List<SegmentFile> segments = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
                if (name.matches()) {
                    segments.add(
                            name.group(1) != null
                                    ? scan(file, Long.parseLong(name.group(1)), OPEN)
                                    : scan(file, Long.parseLong(name.group(2)), Long.parseLong(name.group(3)) + 1));
                } else if (COPY.matcher(String.valueOf(file.getFileName())).matches()) {
                    throw new StartupRefusedException(
                            "The file " + file + " would be mistaken for a log segment.",
                            "Move it out of the data directory.");
                }
            }
        }
        segments.sort(Comparator.comparingLong(SegmentFile::first).thenComparingLong(SegmentFile::next));
        return segments;
    }

    /** Maps the first index of each segment to the index after its last, according to the file names. */
    static NavigableMap<Long, Long> ranges(Path directory) throws IOException {
        NavigableMap<Long, Long> ranges = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            files.map(file -> NAME.matcher(String.valueOf(file.getFileName())))
                    .filter(Matcher::matches)
                    .forEach(name -> {
                        boolean open = name.group(1) != null;
                        ranges.merge(
                                Long.parseLong(name.group(open ? 1 : 2)),
                                open ? OPEN : Long.parseLong(name.group(3)) + 1,
                                Math::max);
                    });
        } catch (NoSuchFileException e) {
            return new TreeMap<>();
        }
        return ranges;
    }

    /** Returns the last segment if it is still being written, according to the file names. */
    static Optional<Path> findOpen(Path directory) throws IOException {
        return Optional.ofNullable(ranges(directory).lastEntry())
                .filter(last -> last.getValue() == OPEN)
                .map(last -> directory.resolve("log_inprogress_" + last.getKey()));
    }

    private static SegmentFile scan(Path file, long first, long declaredNext) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int mismatch = Arrays.mismatch(bytes, 0, Math.min(bytes.length, HEADER.length), HEADER, 0, HEADER.length);
        boolean hasHeader = mismatch < 0;
        int offset = hasHeader ? HEADER.length : mismatch;
        long next = first;
        long lastTerm = 0;
        List<LogEntryProto> configurations = new ArrayList<>();
        while (hasHeader && next < declaredNext) {
            Frame frame = frameAt(bytes, offset);
            if (frame == null || frame.entry().getIndex() != next) {
                break;
            }
            if (frame.entry().hasConfigurationEntry()) {
                configurations.add(frame.entry());
            }
            lastTerm = frame.entry().getTerm();
            offset = frame.end();
            next++;
        }
        Tail tail;
        if (next == declaredNext || isZero(bytes, offset)) {
            tail = Tail.EMPTY;
        } else if (declaredNext == OPEN
                && hasHeader
                && isCutOff(bytes, offset)
                && !containsEntry(bytes, offset, next)) {
            tail = Tail.CUT_OFF;
        } else {
            // The header is synced on its own, before any entry is written.
            long afterSync = hasHeader ? next + MAX_UNSYNCED_ENTRIES : first;
            tail = declaredNext != OPEN || containsEntry(bytes, offset, afterSync) ? Tail.DAMAGED : Tail.INVALID;
        }
        return new SegmentFile(file, first, declaredNext, next, offset, tail, lastTerm, List.copyOf(configurations));
    }

    private static @Nullable Frame frameAt(byte[] bytes, int offset) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
            int length = in.readRawVarint32();
            int start = offset + in.getTotalBytesRead();
            if (length <= 0 || length > bytes.length - start - Integer.BYTES || bytes[start] != TERM_TAG) {
                return null;
            }
            CRC32C crc = new CRC32C();
            crc.update(bytes, offset, start + length - offset);
            return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(start + length)
                    ? new Frame(LogEntryProto.parser().parseFrom(bytes, start, length), start + length + Integer.BYTES)
                    : null;
        } catch (IOException e) {
            return null; // The bytes are not a length or not an entry.
        }
    }

    private static boolean isCutOff(byte[] bytes, int offset) {
        CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
        try {
            long length = in.readRawVarint32();
            return offset + in.getTotalBytesRead() + length + Integer.BYTES > bytes.length;
        } catch (IOException e) {
            return offset + in.getTotalBytesRead() == bytes.length; // The file ends within the length.
        }
    }

    private static boolean isZero(byte[] bytes, int from) {
        for (int offset = from; offset < bytes.length; offset++) {
            if (bytes[offset] != 0) {
                return false;
            }
        }
        return true;
    }

    /** Searches at every offset for a valid entry with at least the given index. */
    private static boolean containsEntry(byte[] bytes, int from, long minIndex) {
        for (int offset = from; offset < bytes.length; offset++) {
            Frame frame = bytes[offset] == 0 ? null : frameAt(bytes, offset);
            if (frame != null && frame.entry().getIndex() >= minIndex) {
                return true;
            }
        }
        return false;
    }

    boolean isOpen() {
        return declaredNext == OPEN;
    }

    /** Returns whether the segment has no invalid bytes, and all the entries that its name promises. */
    boolean isIntact() {
        return tail == Tail.EMPTY && (isOpen() || next == declaredNext);
    }

    /**
     * Cuts the file to its valid entries, syncs it, and corrects its name. Deletes it if it has no entries.
     *
     * @param last whether no segment follows, so that this one may stay open
     */
    void repair(boolean last) throws IOException {
        if (next == first) {
            Files.delete(path);
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            channel.truncate(validBytes);
            channel.force(true);
        }
        if (next != declaredNext && !(last && isOpen())) {
            DurableFiles.moveInto(path, path.resolveSibling("log_" + first + "-" + (next - 1)));
        }
    }
}
