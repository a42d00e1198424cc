package io.assent.coordinator.paxos.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Stores the sequence number of the last synced frame in a file next to the segments. If the log ends below this
 * number, its tail was lost rather than torn, and replies may have been based on it.
 *
 * <p>The watermark is written after every fsync of a segment but is not synced itself, so it costs about a microsecond.
 * After a power failure it may lag behind the log, but it is never ahead. Writes alternate between two slots on
 * separate pages, so that one slot is always intact.
 */
final class Watermark implements AutoCloseable {

    private static final int SECOND_SLOT_OFFSET = 4096;
    private static final int SLOT_BYTES = 12;

    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(SLOT_BYTES);
    private long sequence;

    private Watermark(FileChannel channel, long sequence) {
        this.channel = channel;
        this.sequence = sequence;
    }

    /** Creates the watermark file of an empty log. */
    static Watermark create(Path file, StorageFiles files) throws IOException {
        Watermark watermark = new Watermark(
                files.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE),
                0);
        watermark.write(0, 0);
        watermark.write(0, SECOND_SLOT_OFFSET);
        watermark.channel.force(true);
        return watermark;
    }

    /**
     * Opens an existing watermark file.
     *
     * @throws IOException if neither slot is valid
     */
    static Watermark open(Path file, StorageFiles files) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        long sequence = Math.max(read(bytes, 0), read(bytes, SECOND_SLOT_OFFSET));
        if (sequence < 0) {
            throw new IOException("Both slots of " + file + " are damaged");
        }
        return new Watermark(files.open(file, StandardOpenOption.WRITE), sequence);
    }

    private static long read(ByteBuffer bytes, int offset) {
        if (bytes.limit() < offset + SLOT_BYTES || bytes.getInt(offset + Long.BYTES) != crc(bytes.getLong(offset))) {
            return -1;
        }
        return bytes.getLong(offset);
    }

    long sequence() {
        return sequence;
    }

    /** Records that all frames up to and including the given one are on disk. */
    void set(long newSequence) throws IOException {
        write(newSequence, newSequence % 2 == 0 ? 0 : SECOND_SLOT_OFFSET);
        sequence = newSequence;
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
        channel.force(false);
        channel.close();
    }
}
