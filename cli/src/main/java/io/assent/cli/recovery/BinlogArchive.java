package io.assent.cli.recovery;

import io.assent.cli.mark.LogPosition;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A directory with archived binary logs of a MariaDB or MySQL server.
 *
 * <p>The engines' programs replay a file that is cut short, or stop beside a position, without an error. This class
 * therefore follows the headers of the events, whose layout both engines share.
 */
record BinlogArchive(Path directory) {

    private static final int MAGIC_BYTES = 4;
    private static final int HEADER_BYTES = 19;
    private static final int TYPE_OFFSET = 4;
    private static final int LENGTH_OFFSET = 9;
    private static final int STOP_EVENT = 3;
    private static final int ROTATE_EVENT = 4;

    /** The offset in a file of the time of the server's start, which is zero unless the file is the first after it. */
    private static final int STARTUP_OFFSET = 75;

    /** The end and the type of an event. */
    private record Event(long end, int type) {}

    /** Returns the names of the files from the base backup to the mark, or ends the command if anything is missing. */
    List<String> filesBetween(LogPosition base, LogPosition mark) throws IOException {
        if (!base.fileWith(mark.number()).equals(mark.file())) {
            throw invalid(
                    "The base backup (%s) and the mark (%s) belong to different logs. Check the order of the servers."
                            .formatted(base, mark));
        }
        if (LogPosition.ORDER.compare(base, mark) > 0) {
            throw invalid("The base backup (%s) is later than the mark (%s). Use an earlier backup or a later mark."
                    .formatted(base, mark));
        }
        List<String> files = new ArrayList<>();
        for (long number = base.number(); number <= mark.number(); number++) {
            String file = base.fileWith(number);
            if (!Files.isRegularFile(directory.resolve(file))) {
                throw invalid(directory + " lacks " + file + ". Complete the archive, or choose an earlier mark.");
            }
            files.add(file);
        }
        for (int i = 0; i < files.size() - 1; i++) {
            requireComplete(directory.resolve(files.get(i)), directory.resolve(files.get(i + 1)));
        }
        requireBoundary(base, "the base backup");
        requireBoundary(mark, "the mark");
        return files;
    }

    /** A server ends each file with one of two events, unless it crashes. */
    private static void requireComplete(Path file, Path next) throws IOException {
        int last = lastEventUpTo(file, Files.size(file)).type();
        if (last != ROTATE_EVENT && last != STOP_EVENT && !followsAStart(next)) {
            throw invalid(
                    file + " is cut short. Replace it with a copy of the closed file, or choose an earlier mark.");
        }
    }

    private static boolean followsAStart(Path file) throws IOException {
        try (InputStream input = Files.newInputStream(file)) {
            byte[] start = input.readNBytes(STARTUP_OFFSET + Integer.BYTES);
            return start.length == STARTUP_OFFSET + Integer.BYTES
                    && ByteBuffer.wrap(start).getInt(STARTUP_OFFSET) != 0;
        }
    }

    private void requireBoundary(LogPosition position, String subject) throws IOException {
        Path file = directory.resolve(position.file());
        if (Files.size(file) < position.offset()) {
            throw invalid("%s has not reached %s (%s). Complete the archive, or choose an earlier mark."
                    .formatted(directory, subject, position));
        }
        if (lastEventUpTo(file, position.offset()).end() != position.offset()) {
            throw invalid("%s has no event at the position of %s (%s). Check that both belong to the same server."
                    .formatted(directory, subject, position));
        }
    }

    /** Returns the last event that ends within the limit, which must not exceed the size of the file. */
    private static Event lastEventUpTo(Path file, long limit) throws IOException {
        Event last = new Event(MAGIC_BYTES, 0);
        try (InputStream input = new BufferedInputStream(Files.newInputStream(file))) {
            input.skipNBytes(Math.min(MAGIC_BYTES, limit));
            while (last.end() + HEADER_BYTES <= limit) {
                ByteBuffer header =
                        ByteBuffer.wrap(input.readNBytes(HEADER_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
                long length = Integer.toUnsignedLong(header.getInt(LENGTH_OFFSET));
                if (length < HEADER_BYTES || last.end() + length > limit) {
                    break;
                }
                input.skipNBytes(length - HEADER_BYTES);
                last = new Event(last.end() + length, header.get(TYPE_OFFSET));
            }
        }
        return last;
    }

    private static CommandException invalid(String message) {
        return new CommandException(ExitCode.INVALID_BACKUP, message + " Nothing was changed.");
    }
}
