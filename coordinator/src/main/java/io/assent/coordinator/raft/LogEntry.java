package io.assent.coordinator.raft;

import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * The payload of one Raft log entry: a header that identifies the submitting process, followed by a batch of records.
 *
 * <p>The origin and batch number only route the results back to the submitter. The term is the only header field that
 * affects how the records are applied (G2).
 *
 * @param origin the process that submitted the batch
 * @param batch the batch number within that process
 * @param term the term of the leader that wrote the records, or {@link #NO_TERM} for an entry in the first format
 * @param records the records; may be empty
 */
record LogEntry(Origin origin, long batch, long term, List<LogRecord> records) {

    /** The term of an entry in the first format, which has no term field. The entry's Raft term is used instead. */
    static final long NO_TERM = -1;

    private static final int FORMAT_WITHOUT_TERM = 1;

    /** The header format that this version writes. All earlier formats can be read. */
    private static final int FORMAT = 2;

    /**
     * Identifies one run of a node's process.
     *
     * @param node the node id
     * @param nonce a random number per run, so that a restarted node does not mistake earlier entries for its own
     */
    record Origin(String node, long nonce) {}

    LogEntry {
        records = List.copyOf(records);
    }

    byte[] toByteArray() {
        byte[] body = LogRecordCodec.encode(records);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(body.length + 96);
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            out.writeByte(FORMAT);
            out.writeUTF(origin.node());
            out.writeLong(origin.nonce());
            out.writeLong(batch);
            out.writeLong(term);
            out.write(body);
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to encode a log entry", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Decodes an entry.
     *
     * @throws UncheckedIOException if the entry is truncated
     * @throws IllegalArgumentException if the format or a record type is unknown
     */
    static LogEntry ofBytes(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            int format = in.readUnsignedByte();
            if (format != FORMAT && format != FORMAT_WITHOUT_TERM) {
                throw new IllegalArgumentException(
                        "The log has an entry of format " + format + ", but this version supports only formats "
                                + FORMAT_WITHOUT_TERM + " and " + FORMAT + ". Run a newer version");
            }
            Origin origin = new Origin(in.readUTF(), in.readLong());
            long batch = in.readLong();
            long term = format == FORMAT_WITHOUT_TERM ? NO_TERM : in.readLong();
            return new LogEntry(origin, batch, term, LogRecordCodec.decode(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException("A log entry is truncated", e);
        }
    }
}
