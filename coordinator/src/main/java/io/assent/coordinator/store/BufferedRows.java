package io.assent.coordinator.store;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.RowStore;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Buffers changes of rows in the heap in front of a store. {@link BufferedFacts} freezes and flushes it together with
 * its own buffer, so that a checkpoint has the rows and the facts of the same log entry.
 */
final class BufferedRows implements RowStore {

    /** An upper estimate of the heap that a change uses apart from its bytes. */
    private static final int CHANGE_BYTES = 160;

    private final RowStore store;

    /** The current buffer, followed by the frozen one if there is one. Replaced as a whole. */
    private volatile List<Buffer> buffers = List.of(new Buffer());

    /** The new value of a row, or null if the row is deleted. */
    private record Change(@Nullable Bytes value) {}

    /** The latest change of each row. */
    private static final class Buffer {
        final ConcurrentNavigableMap<Bytes, Change> changes = new ConcurrentSkipListMap<>();
        final AtomicLong bytes = new AtomicLong();

        void put(Bytes key, Change change) {
            bytes.addAndGet(sizeOf(key, change) - sizeOf(key, changes.put(key, change)));
        }

        void remove(Bytes key) {
            bytes.addAndGet(-sizeOf(key, changes.remove(key)));
        }

        private static long sizeOf(Bytes key, @Nullable Change change) {
            if (change == null) {
                return 0;
            }
            Bytes value = change.value();
            return (long) CHANGE_BYTES + key.length() + (value == null ? 0 : value.length());
        }
    }

    BufferedRows(RowStore store) {
        this.store = store;
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        return find(buffers, key);
    }

    private @Nullable Bytes find(List<Buffer> layers, Bytes key) {
        for (Buffer buffer : layers) {
            Change change = buffer.changes.get(key);
            if (change != null) {
                return change.value();
            }
        }
        return store.get(key);
    }

    @Override
    public void put(Bytes key, Bytes value) {
        buffers.getFirst().put(key, new Change(value));
    }

    /** Most index rows are deleted before they are flushed. They leave no deletion behind that scans must skip. */
    @Override
    public void delete(Bytes key) {
        List<Buffer> layers = buffers;
        if (find(layers.subList(1, layers.size()), key) == null) {
            layers.getFirst().remove(key);
        } else {
            layers.getFirst().put(key, new Change(null));
        }
    }

    @Override
    public void scan(Bytes from, Bytes to, BiPredicate<Bytes, Bytes> visitor) {
        if (from.compareTo(to) < 0) {
            scan(buffers, from, to, visitor);
        }
    }

    /** Merges the first buffer into a scan of the layers below it. */
    private void scan(List<Buffer> layers, Bytes from, Bytes to, BiPredicate<Bytes, Bytes> visitor) {
        if (layers.isEmpty()) {
            store.scan(from, to, visitor);
            return;
        }
        Merge merge = new Merge(layers.getFirst().changes.subMap(from, to), visitor);
        scan(layers.subList(1, layers.size()), from, to, merge::visitOlder);
        merge.visitChangesBefore(to);
    }

    /** Passes the changes of a buffer and the older rows to a visitor, in key order. */
    private static final class Merge {
        private final Iterator<Map.Entry<Bytes, Change>> changes;
        private final BiPredicate<Bytes, Bytes> visitor;
        private Map.@Nullable Entry<Bytes, Change> next;
        private boolean continues = true;

        Merge(Map<Bytes, Change> changes, BiPredicate<Bytes, Bytes> visitor) {
            this.changes = changes.entrySet().iterator();
            this.visitor = visitor;
            advance();
        }

        private void advance() {
            next = changes.hasNext() ? changes.next() : null;
        }

        boolean visitOlder(Bytes key, Bytes value) {
            visitChangesBefore(key);
            if (continues && (next == null || !next.getKey().equals(key))) {
                continues = visitor.test(key, value);
            }
            return continues;
        }

        void visitChangesBefore(Bytes end) {
            while (continues && next != null && next.getKey().compareTo(end) < 0) {
                Bytes value = next.getValue().value();
                continues = value == null || visitor.test(next.getKey(), value);
                advance();
            }
        }
    }

    long currentBytes() {
        return buffers.getFirst().bytes.get();
    }

    long totalBytes() {
        List<Buffer> both = buffers;
        return both.getFirst().bytes.get()
                + (both.size() > 1 ? both.getLast().bytes.get() : 0);
    }

    /** Starts a new buffer. No thread may write meanwhile. */
    void freeze() {
        buffers = List.of(new Buffer(), buffers.getFirst());
    }

    /** Copies the frozen buffer to the store, and only then drops it. */
    void flush() {
        buffers.getLast().changes.forEach((key, change) -> {
            Bytes value = change.value();
            if (value == null) {
                store.delete(key);
            } else {
                store.put(key, value);
            }
        });
        buffers = List.of(buffers.getFirst());
    }
}
