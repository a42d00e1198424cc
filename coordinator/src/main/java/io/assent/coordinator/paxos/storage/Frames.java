package io.assent.coordinator.paxos.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and scans the frames of a segment file. A segment is a sequence of frames with the layout
 * {@code magic32 | length32 | sequence64 | crc32 | payload}.
 *
 * <p>A frame holds all records covered by one fsync. A write torn by a power failure therefore leaves one invalid frame
 * with nothing after it, regardless of the order in which its pages reached the disk.
 *
 * <p>Frames are numbered without gaps across segments. The CRC32C covers the length, sequence number and payload. It is
 * seeded with the storage's incarnation, so that frames from another storage do not validate.
 */
final class Frames {

    /** The size of the frame header in bytes. */
    static final int HEADER_BYTES = 20;

    private static final int MAGIC = 0x4146_524d;

    private final long incarnation;

    Frames(long incarnation) {
        this.incarnation = incarnation;
    }

    /**
     * The result of scanning a segment.
     *
     * @param payloads the payloads of the leading valid frames, in order
     * @param end the offset at which the last of those frames ends
     * @param validFrameFollows whether another valid frame follows the invalid data at that offset
     */
    record Scan(List<byte[]> payloads, int end, boolean validFrameFollows) {}

    /** Encodes a frame. */
    ByteBuffer encode(long sequence, byte[] payload) {
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + payload.length);
        frame.putInt(MAGIC).putInt(payload.length).putLong(sequence).putInt(0).put(payload);
        frame.putInt(16, crc(frame, 0, payload.length));
        return frame.flip();
    }

    /** Scans a segment whose first frame must have the given sequence number. */
    Scan scan(byte[] bytes, long firstSequence) {
        ByteBuffer segment = ByteBuffer.wrap(bytes);
        List<byte[]> payloads = new ArrayList<>();
        int offset = 0;
        while (true) {
            byte[] payload = payload(segment, offset, firstSequence + payloads.size());
            if (payload == null) {
                break;
            }
            payloads.add(payload);
            offset += HEADER_BYTES + payload.length;
        }
        return new Scan(payloads, offset, validFrameFollows(segment, offset + 1, firstSequence + payloads.size()));
    }

    private byte @Nullable [] payload(ByteBuffer segment, int offset, long sequence) {
        int length = validPayloadLength(segment, offset);
        if (length < 0 || segment.getLong(offset + 8) != sequence) {
            return null;
        }
        byte[] payload = new byte[length];
        segment.get(offset + HEADER_BYTES, payload);
        return payload;
    }

    /** Searches for a valid frame with this or a later sequence number, which proves that a frame has been lost. */
    private boolean validFrameFollows(ByteBuffer segment, int from, long sequence) {
        for (int offset = from; offset <= segment.limit() - HEADER_BYTES; offset++) {
            if (segment.getInt(offset) == MAGIC
                    && segment.getLong(offset + 8) >= sequence
                    && validPayloadLength(segment, offset) >= 0) {
                return true;
            }
        }
        return false;
    }

    /** Returns the payload length of the frame at an offset, or -1 if there is no valid frame. */
    private int validPayloadLength(ByteBuffer segment, int offset) {
        int remaining = segment.limit() - offset - HEADER_BYTES;
        if (remaining < 0 || segment.getInt(offset) != MAGIC) {
            return -1;
        }
        int length = segment.getInt(offset + 4);
        if (length < 0 || length > remaining || segment.getInt(offset + 16) != crc(segment, offset, length)) {
            return -1;
        }
        return length;
    }

    private int crc(ByteBuffer buffer, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(incarnation).flip());
        crc.update(buffer.slice(offset + 4, 12));
        crc.update(buffer.slice(offset + HEADER_BYTES, length));
        return (int) crc.getValue();
    }
}
