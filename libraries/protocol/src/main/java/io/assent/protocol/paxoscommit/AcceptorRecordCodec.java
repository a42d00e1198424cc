package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.RecordFields;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes batches of {@link AcceptorRecord} values.
 *
 * <p>A batch consists of a format byte, a record count, and the records, each prefixed with a type byte. Type codes and
 * field order are part of the persistent format and must never be changed or reused. The storage layer is responsible
 * for checksums.
 */
public final class AcceptorRecordCodec {

    /** The format version that is written, and the only one that can be read. */
    static final int FORMAT = 1;

    private static final int NO_REGISTRAR = 0;
    private static final int REGISTERED = 1;
    private static final int REGISTRAR_ABORTED = 2;

    private AcceptorRecordCodec() {}

    /** Encodes a batch of records. */
    public static byte[] encode(List<? extends AcceptorRecord> batch) {
        return RecordFields.encode(FORMAT, batch, AcceptorRecordCodec::write);
    }

    /**
     * Decodes a batch of records.
     *
     * @throws UncheckedIOException if the input is truncated
     * @throws IllegalArgumentException if the format or a record type is unknown, or the input has trailing bytes
     */
    public static List<AcceptorRecord> decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            int format = in.readUnsignedByte();
            if (format != FORMAT) {
                throw new IllegalArgumentException("The acceptor's records have format " + format
                        + ", but this version reads only format " + FORMAT + ": run a newer version");
            }
            List<AcceptorRecord> batch = RecordFields.readAll(in, AcceptorRecordCodec::read);
            if (in.read() >= 0) {
                throw new IllegalArgumentException("A batch of acceptor records has trailing bytes");
            }
            return batch;
        } catch (IOException e) {
            throw new UncheckedIOException("A batch of acceptor records is truncated", e);
        }
    }

    private static void write(DataOutput out, AcceptorRecord record) throws IOException {
        switch (record) {
            case AcceptorRecord.Promised r -> {
                writeHeader(out, 1, r);
                writeBallot(out, r.ballot());
            }
            case AcceptorRecord.Voted r -> {
                writeHeader(out, 2, r);
                writeRegistrar(out, r.registered());
                RecordFields.writeAll(out, r.prepared(), DataOutput::writeUTF);
            }
            case AcceptorRecord.Accepted r -> {
                writeHeader(out, 3, r);
                writeBallot(out, r.ballot());
                writeProposal(out, r.proposal());
            }
            case AcceptorRecord.MarkedLearned r -> writeHeader(out, 4, r);
            case AcceptorRecord.FullState r -> {
                writeHeader(out, 5, r);
                writeState(out, r.state());
            }
            case AcceptorRecord.SealSet r -> writeSeal(out, r.seal());
            case AcceptorRecord.HorizonPassed r -> {
                out.writeByte(7);
                out.writeLong(r.incarnation());
                RecordFields.writeHorizon(out, r.horizon());
            }
            case AcceptorRecord.RoundsUsed r -> {
                out.writeByte(8);
                out.writeLong(r.last());
            }
        }
    }

    private static AcceptorRecord read(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        return switch (kind) {
            case 1 -> new AcceptorRecord.Promised(RecordFields.readId(in), readBallot(in));
            case 2 -> readVoted(in);
            case 3 -> new AcceptorRecord.Accepted(RecordFields.readId(in), readBallot(in), readProposal(in));
            case 4 -> new AcceptorRecord.MarkedLearned(RecordFields.readId(in));
            case 5 -> new AcceptorRecord.FullState(readState(in));
            case 6 -> readSeal(in, false);
            case 7 -> new AcceptorRecord.HorizonPassed(in.readLong(), RecordFields.readHorizon(in));
            case 8 -> new AcceptorRecord.RoundsUsed(in.readLong());
            case 9 -> readSeal(in, true);
            default ->
                throw new IllegalArgumentException(
                        "The acceptor's storage contains a record of unknown kind " + kind + ": run a newer version");
        };
    }

    private static AcceptorRecord readVoted(DataInput in) throws IOException {
        TransactionId id = RecordFields.readId(in);
        RegistrarValue registrar = readRegistrar(in);
        if (registrar instanceof RegistrarValue.Aborted) {
            throw new IllegalArgumentException("Malformed vote record: its registrar value is ABORTED");
        }
        return new AcceptorRecord.Voted(id, (Registered) registrar, RecordFields.readAll(in, DataInput::readUTF));
    }

    private static void writeHeader(DataOutput out, int kind, AcceptorRecord.OfTransaction record) throws IOException {
        out.writeByte(kind);
        RecordFields.writeId(out, record.transaction());
    }

    private static void writeBallot(DataOutput out, Ballot ballot) throws IOException {
        out.writeLong(ballot.number());
    }

    private static Ballot readBallot(DataInput in) throws IOException {
        return new Ballot(in.readLong());
    }

    private static void writeSeal(DataOutput out, AcceptorRequest.Seal seal) throws IOException {
        out.writeByte(9);
        out.writeLong(seal.incarnation());
        out.writeLong(seal.fromTerm());
        RecordFields.writeHorizon(out, seal.horizon());
        out.writeLong(seal.leaderTerm());
        writeBallot(out, seal.ballot());
    }

    /**
     * Reads a seal. The legacy type 6 has no leader term, unlike type 9, and is read as term 0, which fences no leader.
     */
    private static AcceptorRecord readSeal(DataInput in, boolean withLeaderTerm) throws IOException {
        return new AcceptorRecord.SealSet(new AcceptorRequest.Seal(
                in.readLong(),
                in.readLong(),
                RecordFields.readHorizon(in),
                withLeaderTerm ? in.readLong() : 0,
                readBallot(in)));
    }

    private static void writeRegistrar(DataOutput out, @Nullable RegistrarValue value) throws IOException {
        switch (value) {
            case null -> out.writeByte(NO_REGISTRAR);
            case RegistrarValue.Aborted _ -> out.writeByte(REGISTRAR_ABORTED);
            case Registered registered -> {
                out.writeByte(REGISTERED);
                RecordFields.writeAll(out, registered.participants(), (to, address) -> {
                    to.writeUTF(address.participant());
                    to.writeUTF(address.endpoint());
                });
            }
        }
    }

    private static @Nullable RegistrarValue readRegistrar(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        return switch (kind) {
            case NO_REGISTRAR -> null;
            case REGISTRAR_ABORTED -> new RegistrarValue.Aborted();
            case REGISTERED ->
                new Registered(
                        RecordFields.readAll(in, from -> new RegistrarValue.Address(from.readUTF(), from.readUTF())));
            default -> throw new IllegalArgumentException("Unknown registrar value code: " + kind);
        };
    }

    private static RegistrarValue required(@Nullable RegistrarValue value) {
        if (value == null) {
            throw new IllegalArgumentException("Malformed proposal: the registrar value is missing");
        }
        return value;
    }

    private static void writeProposal(DataOutput out, Proposal proposal) throws IOException {
        writeRegistrar(out, proposal.registrar());
        RecordFields.writeAll(out, proposal.branches().entrySet(), (to, entry) -> {
            to.writeUTF(entry.getKey());
            to.writeByte(entry.getValue().code());
        });
    }

    private static Proposal readProposal(DataInput in) throws IOException {
        RegistrarValue registrar = required(readRegistrar(in));
        int size = in.readInt();
        SortedMap<String, BranchValue> branches = new TreeMap<>();
        for (int i = 0; i < size; i++) {
            branches.put(in.readUTF(), BranchValue.ofCode(in.readUnsignedByte()));
        }
        return new Proposal(registrar, branches);
    }

    private static void writeState(DataOutput out, AcceptorState state) throws IOException {
        writeBallot(out, state.promised());
        Acceptance<RegistrarValue> registrar = state.registrar();
        writeRegistrar(out, registrar == null ? null : registrar.value());
        writeBallot(out, registrar == null ? Ballot.ZERO : registrar.ballot());
        RecordFields.writeAll(out, state.branches().entrySet(), (to, entry) -> {
            to.writeUTF(entry.getKey());
            writeBallot(to, entry.getValue().ballot());
            to.writeByte(entry.getValue().value().code());
        });
        out.writeBoolean(state.learned());
    }

    private static AcceptorState readState(DataInput in) throws IOException {
        TransactionId id = RecordFields.readId(in);
        Ballot promised = readBallot(in);
        RegistrarValue registrar = readRegistrar(in);
        Ballot accepted = readBallot(in);
        int size = in.readInt();
        SortedMap<String, Acceptance<BranchValue>> branches = new TreeMap<>();
        for (int i = 0; i < size; i++) {
            branches.put(in.readUTF(), new Acceptance<>(readBallot(in), BranchValue.ofCode(in.readUnsignedByte())));
        }
        return new AcceptorState(
                id,
                promised,
                registrar == null ? null : new Acceptance<>(accepted, registrar),
                branches,
                in.readBoolean());
    }
}
