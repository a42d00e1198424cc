package io.assent.protocol.state;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.HeuristicKind;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the binary snapshot of a {@link GroupState}.
 *
 * <p>Equal states produce identical bytes on every replica. A snapshot must be written by the thread that applies
 * records, or while that thread is paused.
 */
public final class GroupStateCodec {

    /** The original format, which does not list the replicas that have stored data. */
    private static final int FORMAT_WITHOUT_HOLDERS = 1;

    /** The last format of cluster version 0, which adds the earlier incarnations. */
    private static final int FORMAT_WITHOUT_VERSION = 3;

    /** The format of cluster version 1, which adds the version and the floor. */
    private static final int FORMAT_WITHOUT_CLUSTER_STATE = 4;

    /** The format of cluster version 2, which adds the {@link ClusterState}. */
    private static final int FORMAT_WITHOUT_ROWS = 5;

    /** The format of cluster version 3, which adds the rows. Like the facts, they are not in a checkpoint's state. */
    private static final int FORMAT_WITHOUT_ENLISTMENTS = 6;

    /** The format of cluster version 4, which adds the enlisted branches of each open transaction. */
    private static final int LATEST_FORMAT = 7;

    private GroupStateCodec() {}

    /**
     * Writes a snapshot of the given state.
     *
     * @throws IOException if writing to {@code out} fails
     */
    public static void write(GroupState state, DataOutput out) throws IOException {
        write(state, state.facts(), out);
    }

    /**
     * Encodes the state without its outcomes and keys, so that the size does not depend on the retention period. To
     * decode it, pass a store that holds those facts to {@link #read(DataInput, RetainedFacts)}.
     */
    public static byte[] encodeWithoutFacts(GroupState state) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            write(state, new InMemoryFacts(), new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void write(GroupState state, RetainedFacts facts, DataOutput out) throws IOException {
        List<EarlierIncarnation> earlier = state.earlier();
        out.writeByte(LATEST_FORMAT);
        out.writeShort(state.group());
        LogRecord.Founded founded = state.founded();
        out.writeBoolean(founded != null);
        if (founded != null) {
            LogRecordCodec.writeFounded(out, founded);
        }
        out.writeLong(state.lastTerm());
        RecordFields.writeHorizon(out, state.horizon());
        RecordFields.writeAll(out, state.marks(), LogRecordCodec::writeMark);
        RecordFields.writeAll(out, state.open(), GroupStateCodec::writeOpen);
        FactsCodec.writeKeys(out, facts);
        RecordFields.writeAll(out, state.acceptors().all().entrySet(), (to, list) -> {
            to.writeLong(list.getKey());
            LogRecordCodec.writeAcceptors(to, list.getValue());
        });
        FactsCodec.writeOutcomes(out, facts);
        RecordFields.writeAll(out, state.holders(), DataOutput::writeUTF);
        RecordFields.writeAll(out, earlier, (to, before) -> {
            LogRecordCodec.writeFounded(to, before.founded());
            to.writeLong(before.lastTerm());
        });
        out.writeShort(state.version());
        RecordFields.writeHorizon(out, state.floor());
        ClusterCodec.writeState(out, state.cluster());
        RowCodec.writeRows(out, facts.rows());
    }

    /**
     * Reads a snapshot into a new state that keeps its outcomes and keys in the heap.
     *
     * @throws IOException if reading from {@code in} fails or the snapshot is truncated
     * @throws IllegalArgumentException if the snapshot format is unknown
     */
    public static GroupState read(DataInput in) throws IOException {
        return read(in, new InMemoryFacts());
    }

    /**
     * Reads a snapshot into a new state, and adds the snapshot's outcomes and keys to the given store one at a time.
     *
     * @throws IOException if reading from {@code in} fails or the snapshot is truncated
     * @throws IllegalArgumentException if the snapshot format is unknown
     */
    public static GroupState read(DataInput in, RetainedFacts facts) throws IOException {
        int format = in.readUnsignedByte();
        if (format < FORMAT_WITHOUT_HOLDERS || format > LATEST_FORMAT) {
            throw new IllegalArgumentException(
                    "The snapshot has format " + format + ", but this version reads only formats "
                            + FORMAT_WITHOUT_HOLDERS + " to " + LATEST_FORMAT + ": run a newer version");
        }
        GroupState state = new GroupState(in.readUnsignedShort(), facts);
        LogRecord.Founded founded = null;
        if (in.readBoolean()) {
            founded = readFounded(in);
        }
        long lastTerm = in.readLong();
        Horizon horizon = RecordFields.readHorizon(in);
        List<BirthMark> marks = RecordFields.readAll(in, LogRecordCodec::readMark);
        List<OpenTransaction> open = RecordFields.readAll(in, from -> readOpen(from, format));
        FactsCodec.readKeys(in, facts);
        int listCount = in.readInt();
        SortedMap<Long, AcceptorList> acceptors = new TreeMap<>();
        for (int i = 0; i < listCount; i++) {
            acceptors.put(in.readLong(), LogRecordCodec.readAcceptors(in));
        }
        FactsCodec.readOutcomes(in, facts);
        List<String> holders =
                format == FORMAT_WITHOUT_HOLDERS ? List.of() : RecordFields.readAll(in, DataInput::readUTF);
        List<EarlierIncarnation> earlier = format < FORMAT_WITHOUT_VERSION
                ? List.of()
                : RecordFields.readAll(in, from -> new EarlierIncarnation(readFounded(from), from.readLong()));
        int version = format < FORMAT_WITHOUT_CLUSTER_STATE
                ? ClusterVersion.ORIGINAL
                : ClusterVersion.requireSupported(in.readUnsignedShort());
        if (format >= FORMAT_WITHOUT_CLUSTER_STATE) {
            state.restoreFloor(RecordFields.readHorizon(in));
        }
        if (format >= FORMAT_WITHOUT_ROWS) {
            state.restoreCluster(ClusterCodec.readState(in));
        }
        if (format >= FORMAT_WITHOUT_ENLISTMENTS) {
            RowCodec.readRows(in, facts.rows());
        }
        state.restore(new Restored(founded, earlier, horizon, lastTerm, marks, open, acceptors, holders, version));
        return state;
    }

    private static LogRecord.Founded readFounded(DataInput in) throws IOException {
        in.readUnsignedByte(); // Skip the record type.
        return LogRecordCodec.readFounded(in);
    }

    /** The contents of a snapshot, except for the outcomes and keys. */
    record Restored(
            LogRecord.@Nullable Founded founded,
            List<EarlierIncarnation> earlier,
            Horizon horizon,
            long lastTerm,
            List<BirthMark> marks,
            List<OpenTransaction> open,
            SortedMap<Long, AcceptorList> acceptors,
            List<String> holders,
            int version) {}

    private static void writeOpen(DataOutput out, OpenTransaction transaction) throws IOException {
        RecordFields.writeId(out, transaction.id());
        out.writeByte(transaction.phase().code());
        out.writeLong(transaction.owner());
        LogRecordCodec.writeNullableMembers(out, transaction.members());
        LogRecordCodec.writeMembers(out, transaction.enlisted());
        out.writeLong(transaction.createdAt());
        out.writeLong(transaction.deadline());
        out.writeLong(transaction.decidedAt());
        RecordFields.writeAll(out, transaction.acknowledged(), DataOutput::writeUTF);
        RecordFields.writeAll(out, transaction.heuristics(), (to, heuristic) -> {
            to.writeUTF(heuristic.participant());
            to.writeByte(heuristic.kind().code());
            to.writeBoolean(heuristic.resolved());
        });
    }

    private static OpenTransaction readOpen(DataInput in, int format) throws IOException {
        return new OpenTransaction(
                RecordFields.readId(in),
                OpenTransaction.Phase.ofCode(in.readUnsignedByte()),
                in.readLong(),
                LogRecordCodec.readNullableMembers(in),
                format > FORMAT_WITHOUT_ENLISTMENTS ? LogRecordCodec.readMembers(in) : List.of(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                RecordFields.readAll(in, DataInput::readUTF),
                RecordFields.readAll(
                        in,
                        from -> new HeuristicOutcome(
                                from.readUTF(), HeuristicKind.ofCode(from.readUnsignedByte()), from.readBoolean())));
    }
}
