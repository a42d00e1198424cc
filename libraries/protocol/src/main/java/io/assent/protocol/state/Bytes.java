package io.assent.protocol.state;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** An immutable byte sequence that sorts in unsigned lexicographic order, as the keys of a {@link RowStore} do. */
public final class Bytes implements Comparable<Bytes> {

    /** The sequence that sorts before all others. */
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    private final byte[] content;

    private Bytes(byte[] content) {
        this.content = content;
    }

    /** Returns a copy of the array. */
    public static Bytes of(byte... content) {
        return new Bytes(content.clone());
    }

    /** Returns the eight bytes of a number, most significant first. */
    public static Bytes ofLong(long value) {
        return new Bytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }

    /**
     * Parses hexadecimal digits.
     *
     * @throws IllegalArgumentException if the text is not an even number of such digits
     */
    public static Bytes parse(String hex) {
        return new Bytes(HexFormat.of().parseHex(hex));
    }

    public int length() {
        return content.length;
    }

    /** Returns the number that {@link #ofLong} has encoded at the given offset. */
    public long longAt(int offset) {
        return ByteBuffer.wrap(content).getLong(offset);
    }

    /** Returns the bytes from {@code from}, inclusive, to {@code to}, exclusive. */
    public Bytes slice(int from, int to) {
        return new Bytes(Arrays.copyOfRange(content, from, to));
    }

    /** Returns this sequence followed by another. */
    public Bytes concat(Bytes suffix) {
        return new Bytes(ByteBuffer.allocate(length() + suffix.length())
                .put(content)
                .put(suffix.content)
                .array());
    }

    public boolean startsWith(Bytes prefix) {
        return prefix.length() <= length()
                && Arrays.equals(content, 0, prefix.length(), prefix.content, 0, prefix.length());
    }

    /** Returns the first sequence that sorts after this one. */
    public Bytes next() {
        return new Bytes(Arrays.copyOf(content, content.length + 1));
    }

    /**
     * Returns the first sequence that sorts after all those that start with this one.
     *
     * @throws IllegalStateException if there is none, because all bytes are 0xff
     */
    public Bytes endOfPrefix() {
        for (int i = content.length - 1; i >= 0; i--) {
            if (content[i] != -1) {
                byte[] end = Arrays.copyOf(content, i + 1);
                end[i]++;
                return new Bytes(end);
            }
        }
        throw new IllegalStateException("No sequence sorts after the prefix " + this);
    }

    /** Returns the bytes in a new array. */
    public byte[] toByteArray() {
        return content.clone();
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(content, other.content);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Bytes bytes && Arrays.equals(content, bytes.content);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(content);
    }

    /** Returns the bytes as lower-case hexadecimal digits. */
    @Override
    public String toString() {
        return HexFormat.of().formatHex(content);
    }
}
