package io.assent.coordinator.leader;

import java.nio.ByteBuffer;
import java.util.function.IntConsumer;

/**
 * Encodes unsigned integers with seven bits per byte, lowest first, and the high bit set if more bytes follow. The
 * history stores this format, so it must not change.
 */
public final class Varint {

    private Varint() {}

    /** Passes the bytes of a value to {@code out} in order. A negative value takes ten bytes. */
    public static void write(long value, IntConsumer out) {
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            out.accept((int) (remaining & 0x7f) | 0x80);
            remaining >>>= 7;
        }
        out.accept((int) remaining);
    }

    /** Reads a value at the buffer's position, and advances the position past it. */
    public static long read(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte part = in.get();
            value |= (long) (part & 0x7f) << shift;
            if (part >= 0) {
                return value;
            }
        }
    }
}
