package io.assent.coordinator.store;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.RowStore;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Keeps the rows of a group in its database, after the facts. */
final class DiskRows implements RowStore {

    private static final Bytes PREFIX = Bytes.of(FactRows.END);

    private final Database database;

    DiskRows(Database database) {
        this.database = database;
    }

    private static byte[] rowOf(Bytes key) {
        return PREFIX.concat(key).toByteArray();
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        return database.get(rowOf(key), Bytes::of);
    }

    @Override
    public void put(Bytes key, Bytes value) {
        database.put(rowOf(key), value.toByteArray());
    }

    @Override
    public void delete(Bytes key) {
        database.delete(rowOf(key));
    }

    @Override
    public void scan(Bytes from, Bytes to, BiPredicate<Bytes, Bytes> visitor) {
        if (from.compareTo(to) < 0) {
            database.scan(
                    rowOf(from),
                    rowOf(to),
                    (row, value) -> visitor.test(Bytes.of(row).slice(PREFIX.length(), row.length), Bytes.of(value)));
        }
    }
}
