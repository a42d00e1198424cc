package io.assent.protocol.state;

import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted key-value table in the replicated state of a group, for data that must not be kept in the heap. Only
 * {@link LogRecord.RowsChanged} changes it, and the horizon does not affect it. Sagas are stored in it.
 *
 * <p>One thread writes, and any thread may read. A read that starts after a write has returned sees that write. Every
 * method may throw {@link RetainedFacts.UnavailableException}.
 */
public interface RowStore {

    /** Sorts after every key. A key must not be empty or start with this byte. */
    Bytes END = Bytes.of((byte) 0xff);

    /** Returns the value of a row, or null if the row does not exist. */
    @Nullable
    Bytes get(Bytes key);

    void put(Bytes key, Bytes value);

    void delete(Bytes key);

    /**
     * Visits the rows from {@code from}, inclusive, to {@code to}, exclusive, in key order. The scan may or may not see
     * concurrent writes.
     *
     * @param visitor receives each key and value, and returns whether the scan should continue; must not block
     */
    void scan(Bytes from, Bytes to, BiPredicate<Bytes, Bytes> visitor);

    /** Returns the value of a row that {@link LogRecord.RowsChanged#increments} maintains. */
    default long count(Bytes key) {
        Bytes value = get(key);
        return value == null ? 0 : value.longAt(0);
    }
}
