package io.assent.coordinator.store;

import io.assent.protocol.Outcome;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.RecordFields;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.TransactionStatus;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes retained facts as the rows of a sorted key-value store. The layout is part of the checkpoint format.
 *
 * <ul>
 *   <li>Row 0 holds the log index that the database reflects.
 *   <li>Rows that start with 1 hold outcomes, sorted by birth, so that expired ones form a range.
 *   <li>Rows that start with 2 hold idempotency keys, sorted by hash slot, so that a slot's keys form a range.
 *   <li>Rows that start with 3 belong to {@link DiskRows}. That byte is the {@link #END} of the facts.
 * </ul>
 */
final class FactRows {

    static final byte[] INDEX = {0};
    static final byte[] FIRST_OUTCOME = {1};
    static final byte[] FIRST_KEY = {2};
    static final byte[] END = {3};

    private static final int KEY_PREFIX_BYTES = 1 + Short.BYTES;
    private static final long MAX_UNSIGNED_INT = 0xffff_ffffL;

    private FactRows() {}

    static byte[] ofBirth(Horizon birth) {
        return ByteBuffer.allocate(1 + 2 * Integer.BYTES)
                .put(FIRST_OUTCOME)
                .putInt((int) Math.min(birth.term(), MAX_UNSIGNED_INT))
                .putInt((int) Math.min(birth.sequence(), MAX_UNSIGNED_INT))
                .array();
    }

    static Horizon birthOf(byte[] row) {
        ByteBuffer bytes = ByteBuffer.wrap(row);
        return new Horizon(
                Integer.toUnsignedLong(bytes.getInt(1)), Integer.toUnsignedLong(bytes.getInt(1 + Integer.BYTES)));
    }

    static byte[] ofKey(String key) {
        byte[] text = key.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(KEY_PREFIX_BYTES + text.length)
                .put(FIRST_KEY)
                .putShort((short) SlotRange.slotOf(key))
                .put(text)
                .array();
    }

    /** Returns the row before all keys of a slot. The slot may be one past the last. */
    static byte[] ofSlot(int slot) {
        return ByteBuffer.allocate(KEY_PREFIX_BYTES)
                .put(FIRST_KEY)
                .putShort((short) slot)
                .array();
    }

    static String keyOf(byte[] row) {
        return new String(row, KEY_PREFIX_BYTES, row.length - KEY_PREFIX_BYTES, StandardCharsets.UTF_8);
    }

    /** Returns the first possible row after the given one. */
    static byte[] after(byte[] row) {
        return Arrays.copyOf(row, row.length + 1);
    }

    static byte[] encode(TransactionStatus.Finished finished) {
        return encode(finished, (out, value) -> {
            out.writeByte(value.outcome().code());
            RecordFields.writeVotes(out, value.members());
        });
    }

    static TransactionStatus.Finished decodeOutcome(byte[] value) {
        return decode(
                value,
                in -> new TransactionStatus.Finished(
                        Outcome.ofCode(in.readUnsignedByte()), RecordFields.readVotes(in)));
    }

    static byte[] encode(GroupState.KeyedBegin begin) {
        return encode(begin, (out, value) -> {
            RecordFields.writeId(out, value.transaction());
            out.writeUTF(value.digest());
        });
    }

    static GroupState.KeyedBegin decodeBegin(byte[] value) {
        return decode(value, in -> new GroupState.KeyedBegin(RecordFields.readId(in), in.readUTF()));
    }

    private static <T> byte[] encode(T value, RecordFields.Writer<T> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(128);
        try {
            writer.write(new DataOutputStream(bytes), value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static <T> T decode(byte[] value, RecordFields.Reader<T> reader) {
        try {
            return reader.read(new DataInputStream(new ByteArrayInputStream(value)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
