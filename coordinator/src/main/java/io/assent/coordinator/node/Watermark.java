package io.assent.coordinator.node;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * Stores the number of records that a log has synced, in a file next to the log. If the log ends below this number,
 * its tail was lost rather than torn, and replies may have been based on it.
 *
 * <p>The watermark is written after every fsync of the log but is not synced itself, so it costs about a microsecond.
 * After a power failure it may lag behind the log, but it is never ahead. It has two slots on separate pages, so that
 * one slot is always intact. Not thread-safe.
 */
public final class Watermark implements AutoCloseable {

    private static final int SECOND_SLOT_OFFSET = 4096;
    private static final int SLOT_BYTES = 12;

    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(SLOT_BYTES);

    /** Creates a watermark that writes to the given file, and closes it when it is closed itself. */
    public Watermark(FileChannel channel) {
        this.channel = channel;
    }

    /** Returns the number in a watermark file, or nothing if the file is missing or neither slot is valid. */
    public static OptionalLong read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return OptionalLong.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        long records = Math.max(read(bytes, 0), read(bytes, SECOND_SLOT_OFFSET));
        return records < 0 ? OptionalLong.empty() : OptionalLong.of(records);
    }

    private static long read(ByteBuffer bytes, int offset) {
        if (bytes.limit() < offset + SLOT_BYTES || bytes.getInt(offset + Long.BYTES) != crc(bytes.getLong(offset))) {
            return -1;
        }
        return bytes.getLong(offset);
    }

    /** Raises the watermark without syncing it. The given number of records must be on disk. */
    public void raise(long records) throws IOException {
        write(records, records % 2 == 0 ? 0 : SECOND_SLOT_OFFSET);
    }

    /** Sets the watermark to any number, including a lower one, and syncs it. */
    public void reset(long records) throws IOException {
        write(records, 0);
        write(records, SECOND_SLOT_OFFSET);
        channel.force(true);
    }

    private void write(long value, long offset) throws IOException {
        buffer.clear().putLong(value).putInt(crc(value)).flip();
        channel.write(buffer, offset);
    }

    private static int crc(long value) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(value).flip());
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            channel.force(false);
        }
    }
}
