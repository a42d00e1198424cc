package io.assent.protocol.state;

import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Keeps rows in the heap, for a state that has no store on disk. */
public final class InMemoryRows implements RowStore {

    private final ConcurrentNavigableMap<Bytes, Bytes> rows = new ConcurrentSkipListMap<>();

    @Override
    public @Nullable Bytes get(Bytes key) {
        return rows.get(key);
    }

    @Override
    public void put(Bytes key, Bytes value) {
        rows.put(key, value);
    }

    @Override
    public void delete(Bytes key) {
        rows.remove(key);
    }

    @Override
    public void scan(Bytes from, Bytes to, BiPredicate<Bytes, Bytes> visitor) {
        for (Map.Entry<Bytes, Bytes> row : rows.tailMap(from).entrySet()) {
            if (row.getKey().compareTo(to) >= 0 || !visitor.test(row.getKey(), row.getValue())) {
                return;
            }
        }
    }
}
