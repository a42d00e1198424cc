package io.assent.protocol.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes the {@link Catalog}, the log records that change the cluster, and the {@link ClusterState}. */
public final class ClusterCodec {

    // The type codes of the log records, which continue those of LogRecordCodec.
    private static final int CATALOG = 17;
    private static final int PLACEMENT = 18;
    private static final int RELEASE = 19;
    private static final int IMPORT = 20;
    private static final int HOMES = 21;

    /** The states of a node by their code. */
    private static final List<ClusterNode.State> STATES =
            List.of(ClusterNode.State.ACTIVE, ClusterNode.State.DRAINING, ClusterNode.State.LOST);

    private ClusterCodec() {}

    /** Encodes a record as text, in which nodes exchange it and store their copy of the catalog. */
    public static String toText(LogRecord.OfCluster record) {
        return Base64.getEncoder().encodeToString(LogRecordCodec.encode(List.of(record)));
    }

    /**
     * Decodes the text of {@link #toText}.
     *
     * @throws IllegalArgumentException if the text is not a record of the given type
     */
    public static <T extends LogRecord.OfCluster> T fromText(String text, Class<T> type) {
        try {
            List<LogRecord> records = LogRecordCodec.decode(Base64.getDecoder().decode(text));
            if (records.size() == 1 && type.isInstance(records.getFirst())) {
                return type.cast(records.getFirst());
            }
        } catch (UncheckedIOException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("The record is truncated or damaged", e);
        }
        throw new IllegalArgumentException("The record is not of type " + type.getSimpleName());
    }

    static void write(DataOutput out, LogRecord.OfCluster record) throws IOException {
        switch (record) {
            case LogRecord.CatalogChanged r -> {
                out.writeByte(CATALOG);
                writeCatalog(out, r.catalog());
            }
            case LogRecord.Placed r -> {
                out.writeByte(PLACEMENT);
                writePlaced(out, r);
            }
            case LogRecord.Released r -> {
                out.writeByte(RELEASE);
                writePart(out, r.part());
            }
            case LogRecord.Imported r -> {
                out.writeByte(IMPORT);
                writePart(out, r.part());
                writeNullable(out, r.after(), DataOutput::writeUTF);
                RecordFields.writeAll(out, r.keys(), (to, key) -> {
                    to.writeUTF(key.key());
                    RecordFields.writeId(to, key.transaction());
                });
                out.writeBoolean(r.last());
            }
            case LogRecord.HomesAdvanced r -> {
                out.writeByte(HOMES);
                writeHomes(out, r.homes());
            }
        }
    }

    /** Reads the record with the given type code. */
    static LogRecord read(int kind, DataInput in) throws IOException {
        return switch (kind) {
            case CATALOG -> new LogRecord.CatalogChanged(readCatalog(in));
            case PLACEMENT -> readPlaced(in);
            case RELEASE -> new LogRecord.Released(readPart(in));
            case IMPORT ->
                new LogRecord.Imported(
                        readPart(in),
                        readNullable(in, DataInput::readUTF),
                        RecordFields.readAll(in, from -> new SlotKey(from.readUTF(), RecordFields.readId(from))),
                        in.readBoolean());
            case HOMES -> new LogRecord.HomesAdvanced(readHomes(in));
            default ->
                throw new IllegalArgumentException(
                        "The log contains a record of unknown kind " + kind + ": run a newer version");
        };
    }

    static void writeState(DataOutput out, ClusterState state) throws IOException {
        writeNullable(out, state.catalog(), ClusterCodec::writeCatalog);
        writeNullable(out, state.placed(), ClusterCodec::writePlaced);
        writeNullable(out, state.slots(), (to, slots) -> RecordFields.writeAll(to, slots, ClusterCodec::writeSlots));
        writeNullable(out, state.released(), ClusterCodec::writePart);
        writeNullable(out, state.acquired(), ClusterCodec::writePart);
        writeNullable(out, state.cursor(), (to, cursor) -> {
            writePart(to, cursor.part());
            to.writeUTF(cursor.key());
        });
        writeHomes(out, state.homes());
    }

    static ClusterState readState(DataInput in) throws IOException {
        return new ClusterState(
                readNullable(in, ClusterCodec::readCatalog),
                readNullable(in, ClusterCodec::readPlaced),
                readNullable(in, from -> RecordFields.readAll(from, ClusterCodec::readSlots)),
                readNullable(in, ClusterCodec::readPart),
                readNullable(in, ClusterCodec::readPart),
                readNullable(in, from -> new ClusterState.Cursor(readPart(from), from.readUTF())),
                readHomes(in));
    }

    /** Groups refer to nodes by position, which keeps the largest catalog within one log entry. */
    private static void writeCatalog(DataOutput out, Catalog catalog) throws IOException {
        out.writeLong(catalog.cluster());
        out.writeLong(catalog.epoch());
        out.writeInt(catalog.replicas());
        RecordFields.writeAll(out, catalog.nodes(), (to, node) -> {
            to.writeUTF(node.id());
            to.writeUTF(node.replica());
            writeNullable(to, node.url(), DataOutput::writeUTF);
            writeNullable(to, node.raft(), DataOutput::writeUTF);
            writeNullable(to, node.zone(), DataOutput::writeUTF);
            to.writeByte(STATES.indexOf(node.state()));
        });
        List<String> ids = catalog.nodes().stream().map(ClusterNode::id).toList();
        RecordFields.Writer<String> position = (to, id) -> to.writeShort(Collections.binarySearch(ids, id));
        RecordFields.writeAll(out, catalog.groups(), (to, group) -> {
            RecordFields.writeAll(to, group.nodes(), position);
            RecordFields.writeAll(to, group.target(), position);
            writeNullable(to, group.change(), (inner, change) -> {
                inner.writeLong(change.epoch());
                position.write(inner, change.node());
                inner.writeBoolean(change.adds());
            });
            to.writeBoolean(group.founding());
        });
        RecordFields.writeAll(out, catalog.slots().ranges(), (to, range) -> {
            writeSlots(to, range.slots());
            to.writeShort(range.group());
        });
        writeNullable(out, catalog.move(), (to, move) -> {
            to.writeLong(move.epoch());
            writeSlots(to, move.slots());
            to.writeShort(move.source());
            to.writeShort(move.target());
        });
    }

    private static Catalog readCatalog(DataInput in) throws IOException {
        long cluster = in.readLong();
        long epoch = in.readLong();
        int replicas = in.readInt();
        List<ClusterNode> nodes = RecordFields.readAll(
                in,
                from -> new ClusterNode(
                        from.readUTF(),
                        from.readUTF(),
                        readNullable(from, DataInput::readUTF),
                        readNullable(from, DataInput::readUTF),
                        readNullable(from, DataInput::readUTF),
                        STATES.get(from.readUnsignedByte())));
        RecordFields.Reader<String> id =
                from -> nodes.get(from.readUnsignedShort()).id();
        List<GroupPlacement> groups = RecordFields.readAll(
                in,
                from -> new GroupPlacement(
                        RecordFields.readAll(from, id),
                        RecordFields.readAll(from, id),
                        readNullable(
                                from,
                                inner -> new GroupPlacement.Change(
                                        inner.readLong(), id.read(inner), inner.readBoolean())),
                        from.readBoolean()));
        SlotTable slots = new SlotTable(
                RecordFields.readAll(in, from -> new SlotTable.Range(readSlots(from), from.readUnsignedShort())));
        Catalog.SlotMove move = readNullable(
                in,
                from -> new Catalog.SlotMove(
                        from.readLong(), readSlots(from), from.readUnsignedShort(), from.readUnsignedShort()));
        return new Catalog(cluster, epoch, replicas, nodes, groups, slots, move);
    }

    private static void writePlaced(DataOutput out, LogRecord.Placed placed) throws IOException {
        out.writeLong(placed.epoch());
        RecordFields.writeAll(out, placed.nodes(), DataOutput::writeUTF);
    }

    private static LogRecord.Placed readPlaced(DataInput in) throws IOException {
        return new LogRecord.Placed(in.readLong(), RecordFields.readAll(in, DataInput::readUTF));
    }

    private static void writePart(DataOutput out, SlotPart part) throws IOException {
        out.writeLong(part.epoch());
        writeSlots(out, part.slots());
    }

    private static SlotPart readPart(DataInput in) throws IOException {
        return new SlotPart(in.readLong(), readSlots(in));
    }

    static void writeSlots(DataOutput out, SlotRange slots) throws IOException {
        out.writeShort(slots.from());
        out.writeShort(slots.to());
    }

    static SlotRange readSlots(DataInput in) throws IOException {
        return new SlotRange(in.readUnsignedShort(), in.readUnsignedShort());
    }

    private static void writeHomes(DataOutput out, HomeHorizons homes) throws IOException {
        RecordFields.writeAll(out, homes.byGroup().entrySet(), (to, home) -> {
            to.writeShort(home.getKey());
            RecordFields.writeHorizon(to, home.getValue());
        });
    }

    private static HomeHorizons readHomes(DataInput in) throws IOException {
        SortedMap<Integer, Horizon> homes = new TreeMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            homes.put(in.readUnsignedShort(), RecordFields.readHorizon(in));
        }
        return new HomeHorizons(homes);
    }

    private static <T> void writeNullable(DataOutput out, @Nullable T value, RecordFields.Writer<T> writer)
            throws IOException {
        out.writeBoolean(value != null);
        if (value != null) {
            writer.write(out, value);
        }
    }

    private static <T> @Nullable T readNullable(DataInput in, RecordFields.Reader<T> reader) throws IOException {
        return in.readBoolean() ? reader.read(in) : null;
    }
}
