package io.assent.protocol.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * A contiguous range of the hash slots by which idempotency keys are assigned to groups.
 *
 * @param from the first slot, 0 to 16,383
 * @param to the last slot, inclusive; not less than {@code from}
 */
public record SlotRange(int from, int to) {

    /** The total number of slots. */
    public static final int SLOTS = 16_384;

    /** Orders idempotency keys by slot, and then by their UTF-8 bytes. */
    public static final Comparator<String> KEY_ORDER = Comparator.comparingInt(SlotRange::slotOf)
            .thenComparing(key -> key.getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

    public SlotRange {
        if (from < 0 || to < from || to >= SLOTS) {
            throw new IllegalArgumentException("Invalid slot range: " + from + " to " + to);
        }
    }

    public boolean contains(int slot) {
        return from <= slot && slot <= to;
    }

    public int size() {
        return to - from + 1;
    }

    /** Returns the parts of this range that are outside another one. */
    public List<SlotRange> minus(SlotRange other) {
        List<SlotRange> rest = new ArrayList<>();
        if (from < other.from) {
            rest.add(new SlotRange(from, Math.min(to, other.from - 1)));
        }
        if (to > other.to) {
            rest.add(new SlotRange(Math.max(from, other.to + 1), to));
        }
        return rest;
    }

    /** Returns the slot of an idempotency key: the CRC-16/XMODEM of its UTF-8 bytes, modulo {@value #SLOTS}. */
    public static int slotOf(String key) {
        int crc = 0;
        for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
            // Divides by x^16 + x^12 + x^5 + 1 a byte at a time. A slot move calls this for every comparison of keys.
            int quotient = ((crc >> 8) ^ b) & 0xff;
            quotient ^= quotient >> 4;
            crc = (crc << 8) ^ (quotient << 12) ^ (quotient << 5) ^ quotient;
        }
        return (crc & 0xffff) % SLOTS;
    }
}
