package io.assent.protocol.state;

import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Encodes the field types that log records, snapshots and acceptor records have in common. These encodings are part of
 * all three persistent formats.
 */
public final class RecordFields {

    private RecordFields() {}

    /** Writes a value of type {@code T}. */
    public interface Writer<T> {
        void write(DataOutput out, T value) throws IOException;
    }

    /** Reads a value of type {@code T}. */
    public interface Reader<T> {
        T read(DataInput in) throws IOException;
    }

    /** Encodes a batch as a format byte, a record count, and the records. */
    public static <T> byte[] encode(int format, List<? extends T> batch, Writer<T> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(64 + 192 * batch.size());
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            out.writeByte(format);
            writeAll(out, batch, writer);
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to encode a record", e);
        }
    }

    /** Writes the size of the collection, followed by its elements. */
    public static <T> void writeAll(DataOutput out, Collection<? extends T> all, Writer<T> writer) throws IOException {
        out.writeInt(all.size());
        for (T one : all) {
            writer.write(out, one);
        }
    }

    /** Reads a list that was written by {@link #writeAll}. */
    public static <T> List<T> readAll(DataInput in, Reader<T> reader) throws IOException {
        return readAll(in, in.readInt(), reader);
    }

    static <T> List<T> readAll(DataInput in, int size, Reader<T> reader) throws IOException {
        List<T> all = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            all.add(reader.read(in));
        }
        return all;
    }

    /** Writes the binary form of a transaction id. */
    public static void writeId(DataOutput out, TransactionId id) throws IOException {
        out.write(id.toByteArray());
    }

    public static TransactionId readId(DataInput in) throws IOException {
        byte[] bytes = new byte[TransactionId.LENGTH];
        in.readFully(bytes);
        return TransactionId.ofBytes(bytes);
    }

    /** Writes the members of a finished transaction with their votes. */
    public static void writeVotes(DataOutput out, List<MemberVote> members) throws IOException {
        writeAll(out, members, (to, member) -> {
            to.writeUTF(member.participant());
            to.writeByte(member.vote().code());
        });
    }

    public static List<MemberVote> readVotes(DataInput in) throws IOException {
        return List.copyOf(readAll(in, from -> new MemberVote(from.readUTF(), Vote.ofCode(from.readUnsignedByte()))));
    }

    /** Writes a horizon as its term, followed by its sequence number. */
    public static void writeHorizon(DataOutput out, Horizon horizon) throws IOException {
        out.writeLong(horizon.term());
        out.writeLong(horizon.sequence());
    }

    public static Horizon readHorizon(DataInput in) throws IOException {
        return new Horizon(in.readLong(), in.readLong());
    }
}
