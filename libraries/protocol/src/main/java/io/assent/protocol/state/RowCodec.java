package io.assent.protocol.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Encodes {@link LogRecord.RowsChanged}, and the rows in a single-file snapshot. Both formats are persistent. */
final class RowCodec {

    /** The type code of the record. */
    static final int ROWS = 22;

    /** No log entry is larger, so no key or value is. */
    private static final int MAX_LENGTH = 1024 * 1024;

    private RowCodec() {}

    static void write(DataOutput out, LogRecord.RowsChanged record) throws IOException {
        out.writeByte(ROWS);
        writeBytes(out, record.guard());
        writeBytes(out, record.expected());
        RecordFields.writeAll(out, record.puts().entrySet(), RowCodec::writeRow);
        RecordFields.writeAll(out, record.deletes(), RowCodec::writeBytes);
        RecordFields.writeAll(out, record.increments().entrySet(), (to, increment) -> {
            writeBytes(to, increment.getKey());
            to.writeLong(increment.getValue());
        });
    }

    /** Reads a record whose type code has been consumed. */
    static LogRecord.RowsChanged read(DataInput in) throws IOException {
        Bytes guard = readBytes(in);
        Bytes expected = readBytes(in);
        SortedMap<Bytes, Bytes> puts = new TreeMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            puts.put(readBytes(in), readBytes(in));
        }
        List<Bytes> deletes = RecordFields.readAll(in, RowCodec::readBytes);
        SortedMap<Bytes, Long> increments = new TreeMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            increments.put(readBytes(in), in.readLong());
        }
        return new LogRecord.RowsChanged(guard, expected, puts, deletes, increments);
    }

    /** Writes all rows. It copies them to the heap first, so a coordinator writes checkpoints instead. */
    static void writeRows(DataOutput out, RowStore rows) throws IOException {
        List<Map.Entry<Bytes, Bytes>> all = new ArrayList<>();
        rows.scan(Bytes.EMPTY, RowStore.END, (key, value) -> all.add(Map.entry(key, value)));
        RecordFields.writeAll(out, all, RowCodec::writeRow);
    }

    static void readRows(DataInput in, RowStore rows) throws IOException {
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            rows.put(readBytes(in), readBytes(in));
        }
    }

    private static void writeRow(DataOutput out, Map.Entry<Bytes, Bytes> row) throws IOException {
        writeBytes(out, row.getKey());
        writeBytes(out, row.getValue());
    }

    private static void writeBytes(DataOutput out, Bytes bytes) throws IOException {
        out.writeInt(bytes.length());
        out.write(bytes.toByteArray());
    }

    private static Bytes readBytes(DataInput in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_LENGTH) {
            throw new IllegalArgumentException("A key or value cannot have " + length + " bytes");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return Bytes.of(bytes);
    }
}
