package io.assent.protocol.state;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the batch of {@link LogRecord} values that makes up one log entry.
 *
 * <p>An entry consists of a format byte, a record count, and the records, each prefixed with a type byte. Type codes
 * and field order are part of the persistent format and must never be changed or reused.
 */
public final class LogRecordCodec {

    /** The format version that is written, and the only one that can be read. */
    private static final int FORMAT = 1;

    private static final int ABSENT = -1;

    private LogRecordCodec() {}

    /** Encodes a batch of records. */
    public static byte[] encode(List<? extends LogRecord> batch) {
        return RecordFields.encode(FORMAT, batch, LogRecordCodec::write);
    }

    /**
     * Decodes a batch of records.
     *
     * @throws UncheckedIOException if the input is truncated
     * @throws IllegalArgumentException if the format or a record type is unknown, or the record count is invalid
     */
    public static List<LogRecord> decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            checkFormat(in.readUnsignedByte());
            int size = in.readInt();
            if (size < 0 || size > bytes.length) {
                throw new IllegalArgumentException(
                        "A log entry of " + bytes.length + " bytes cannot contain " + size + " records");
            }
            return RecordFields.readAll(in, size, LogRecordCodec::read);
        } catch (IOException e) {
            throw new UncheckedIOException("The log entry is truncated", e);
        }
    }

    private static void checkFormat(int format) {
        if (format != FORMAT) {
            throw new IllegalArgumentException("The log has format " + format + ", but this version reads only format "
                    + FORMAT + ": run a newer version");
        }
    }

    private static void write(DataOutput out, LogRecord record) throws IOException {
        switch (record) {
            case LogRecord.OfTransaction r -> writeOfTransaction(out, r);
            case LogRecord.OfCluster r -> ClusterCodec.write(out, r);
            case LogRecord.RowsChanged r -> RowCodec.write(out, r);
            case LogRecord.Founded r -> writeFounded(out, r);
            case LogRecord.Forgotten r -> {
                out.writeByte(11);
                RecordFields.writeHorizon(out, r.horizon());
                writeMark(out, r.mark());
            }
            case LogRecord.Acceptors r -> {
                out.writeByte(13);
                writeAcceptors(out, r.acceptors());
            }
            case LogRecord.Holders r -> {
                out.writeByte(14);
                RecordFields.writeAll(out, r.replicas(), DataOutput::writeUTF);
            }
            case LogRecord.Version r -> {
                out.writeByte(15);
                out.writeShort(r.version());
            }
            case LogRecord.Settled r -> {
                out.writeByte(16);
                RecordFields.writeHorizon(out, r.floor());
            }
        }
    }

    private static void writeOfTransaction(DataOutput out, LogRecord.OfTransaction record) throws IOException {
        switch (record) {
            case LogRecord.Enrolled r -> writeEnrolled(out, r);
            case LogRecord.Enlisted r -> {
                writeHeader(out, 23, r);
                writeMembers(out, r.members());
                out.writeLong(r.createdAt());
                out.writeLong(r.deadline());
            }
            case LogRecord.Decided r -> {
                writeHeader(out, 3, r);
                writeMembers(out, r.members());
                out.writeLong(r.decidedAt());
            }
            case LogRecord.Aborted r -> writeHeader(out, 4, r);
            case LogRecord.Adopted r -> writeHeader(out, 5, r);
            case LogRecord.OnePhase r -> {
                writeHeader(out, 6, r);
                writeMember(out, r.member());
                out.writeLong(r.createdAt());
                out.writeLong(r.deadline());
            }
            case LogRecord.OnePhaseResult r -> {
                writeHeader(out, 7, r);
                out.writeByte(r.outcome().code());
                out.writeLong(r.decidedAt());
            }
            case LogRecord.Learned r -> {
                writeHeader(out, 12, r);
                writeMembers(out, r.members());
                out.writeByte(r.outcome().code());
                out.writeLong(r.decidedAt());
            }
            case LogRecord.Acknowledged r -> {
                writeHeader(out, 8, r);
                RecordFields.writeAll(out, r.participants(), DataOutput::writeUTF);
            }
            case LogRecord.HeuristicReported r -> {
                writeHeader(out, 9, r);
                out.writeUTF(r.participant());
                out.writeByte(r.kind().code());
            }
            case LogRecord.HeuristicResolved r -> {
                writeHeader(out, 10, r);
                out.writeUTF(r.participant());
                out.writeUTF(r.operator());
            }
        }
    }

    private static void writeHeader(DataOutput out, int kind, LogRecord.OfTransaction record) throws IOException {
        out.writeByte(kind);
        RecordFields.writeId(out, record.transaction());
    }

    private static LogRecord read(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        return switch (kind) {
            case 1 -> readFounded(in);
            case 2 -> readEnrolled(in);
            case 3 -> new LogRecord.Decided(RecordFields.readId(in), readMembers(in), in.readLong());
            case 4 -> new LogRecord.Aborted(RecordFields.readId(in));
            case 5 -> new LogRecord.Adopted(RecordFields.readId(in));
            case 6 -> new LogRecord.OnePhase(RecordFields.readId(in), readMember(in), in.readLong(), in.readLong());
            case 7 ->
                new LogRecord.OnePhaseResult(
                        RecordFields.readId(in), Outcome.ofCode(in.readUnsignedByte()), in.readLong());
            case 8 -> new LogRecord.Acknowledged(RecordFields.readId(in), RecordFields.readAll(in, DataInput::readUTF));
            case 9 ->
                new LogRecord.HeuristicReported(
                        RecordFields.readId(in), in.readUTF(), HeuristicKind.ofCode(in.readUnsignedByte()));
            case 10 -> new LogRecord.HeuristicResolved(RecordFields.readId(in), in.readUTF(), in.readUTF());
            case 11 -> new LogRecord.Forgotten(RecordFields.readHorizon(in), readMark(in));
            case 12 ->
                new LogRecord.Learned(
                        RecordFields.readId(in), readMembers(in), Outcome.ofCode(in.readUnsignedByte()), in.readLong());
            case 13 -> new LogRecord.Acceptors(readAcceptors(in));
            case 14 -> new LogRecord.Holders(RecordFields.readAll(in, DataInput::readUTF));
            case 15 -> new LogRecord.Version(ClusterVersion.requireSupported(in.readUnsignedShort()));
            case 16 -> new LogRecord.Settled(RecordFields.readHorizon(in));
            case RowCodec.ROWS -> RowCodec.read(in);
            case 23 -> new LogRecord.Enlisted(RecordFields.readId(in), readMembers(in), in.readLong(), in.readLong());
            default -> ClusterCodec.read(kind, in);
        };
    }

    static void writeFounded(DataOutput out, LogRecord.Founded record) throws IOException {
        out.writeByte(1);
        out.writeLong(record.incarnation());
        out.write(record.key().toByteArray());
        out.writeLong(record.replaces());
        RecordFields.writeAll(out, record.slots(), ClusterCodec::writeSlots);
    }

    static LogRecord.Founded readFounded(DataInput in) throws IOException {
        long incarnation = in.readLong();
        byte[] key = new byte[IncarnationKey.LENGTH];
        in.readFully(key);
        long replaces = in.readLong();
        List<SlotRange> slots = RecordFields.readAll(in, ClusterCodec::readSlots);
        return new LogRecord.Founded(incarnation, new IncarnationKey(key), replaces, slots);
    }

    private static void writeEnrolled(DataOutput out, LogRecord.Enrolled record) throws IOException {
        writeHeader(out, 2, record);
        writeNullableMembers(out, record.members());
        out.writeLong(record.createdAt());
        out.writeLong(record.deadline());
        writeNullable(out, record.key());
        writeNullable(out, record.digest());
    }

    private static LogRecord readEnrolled(DataInput in) throws IOException {
        return new LogRecord.Enrolled(
                RecordFields.readId(in),
                readNullableMembers(in),
                in.readLong(),
                in.readLong(),
                readNullable(in),
                readNullable(in));
    }

    static void writeMark(DataOutput out, BirthMark mark) throws IOException {
        out.writeLong(mark.at());
        RecordFields.writeHorizon(out, mark.born());
    }

    static BirthMark readMark(DataInput in) throws IOException {
        return new BirthMark(in.readLong(), RecordFields.readHorizon(in));
    }

    static void writeAcceptors(DataOutput out, AcceptorList acceptors) throws IOException {
        out.writeByte(acceptors.size());
        for (AcceptorList.Entry acceptor : acceptors.acceptors()) {
            out.writeUTF(acceptor.id().replica());
            out.writeLong(acceptor.id().incarnation());
            out.writeUTF(acceptor.url());
        }
    }

    static AcceptorList readAcceptors(DataInput in) throws IOException {
        return new AcceptorList(RecordFields.readAll(
                in,
                in.readUnsignedByte(),
                from -> new AcceptorList.Entry(new AcceptorId(from.readUTF(), from.readLong()), from.readUTF())));
    }

    static void writeNullableMembers(DataOutput out, @Nullable List<Member> members) throws IOException {
        if (members == null) {
            out.writeInt(ABSENT);
        } else {
            writeMembers(out, members);
        }
    }

    static @Nullable List<Member> readNullableMembers(DataInput in) throws IOException {
        int size = in.readInt();
        return size == ABSENT ? null : RecordFields.readAll(in, size, LogRecordCodec::readMember);
    }

    static void writeMembers(DataOutput out, List<Member> members) throws IOException {
        RecordFields.writeAll(out, members, LogRecordCodec::writeMember);
    }

    static List<Member> readMembers(DataInput in) throws IOException {
        return RecordFields.readAll(in, LogRecordCodec::readMember);
    }

    private static void writeMember(DataOutput out, Member member) throws IOException {
        out.writeUTF(member.participant());
        out.writeUTF(member.endpoint());
        writeNullable(out, member.fallbackEndpoint());
        int protocols = 0;
        for (Protocol protocol : member.protocols()) {
            protocols |= 1 << protocol.code();
        }
        out.writeByte(protocols);
        out.writeBoolean(member.onePhase());
        writeNullable(out, member.token());
        Integer calls = member.calls();
        out.writeInt(calls == null ? ABSENT : calls);
        Vote vote = member.vote();
        out.writeByte(vote == null ? ABSENT : vote.code());
    }

    private static Member readMember(DataInput in) throws IOException {
        String participant = in.readUTF();
        String endpoint = in.readUTF();
        String fallbackEndpoint = readNullable(in);
        int codes = in.readUnsignedByte();
        List<Protocol> protocols = new ArrayList<>();
        for (Protocol protocol : Protocol.values()) {
            if ((codes & 1 << protocol.code()) != 0) {
                protocols.add(protocol);
            }
        }
        boolean onePhase = in.readBoolean();
        String token = readNullable(in);
        int calls = in.readInt();
        int vote = in.readByte();
        return new Member(
                participant,
                endpoint,
                fallbackEndpoint,
                protocols,
                onePhase,
                token,
                calls == ABSENT ? null : calls,
                vote == ABSENT ? null : Vote.ofCode(vote));
    }

    private static void writeNullable(DataOutput out, @Nullable String text) throws IOException {
        out.writeBoolean(text != null);
        if (text != null) {
            out.writeUTF(text);
        }
    }

    private static @Nullable String readNullable(DataInput in) throws IOException {
        return in.readBoolean() ? in.readUTF() : null;
    }
}
