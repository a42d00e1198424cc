package io.assent.protocol.state;

import java.nio.charset.StandardCharsets;

/**
 * A contiguous range of the hash slots by which idempotency keys are assigned to groups.
 *
 * @param from the first slot, 0 to 16,383
 * @param to the last slot, inclusive; not less than {@code from}
 */
public record SlotRange(int from, int to) {

    /** The total number of slots. */
    public static final int SLOTS = 16_384;

    public SlotRange {
        if (from < 0 || to < from || to >= SLOTS) {
            throw new IllegalArgumentException("Invalid slot range: " + from + " to " + to);
        }
    }

    public boolean contains(int slot) {
        return from <= slot && slot <= to;
    }

    /** Returns the slot of an idempotency key: the CRC-16/XMODEM of its UTF-8 bytes, modulo {@value #SLOTS}. */
    public static int slotOf(String key) {
        int crc = 0;
        for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
            crc ^= (b & 0xff) << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1;
            }
        }
        return (crc & 0xffff) % SLOTS;
    }
}
