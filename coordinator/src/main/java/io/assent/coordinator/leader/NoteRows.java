package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.RowStore;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lays out the {@linkplain TransactionNote notes} in a group's {@link RowStore}. The layout is persistent. Replicas
 * apply rows without interpreting them, so notes need no cluster version. Any thread may read.
 *
 * <p>A key consists of a prefix and a transaction's birth, newest first. The sagas use the prefixes 1 to 8. Under 9 is
 * each note after its revision. The prefix 10 lists the retained notes, and 11 those with an unconfirmed rollback.
 */
record NoteRows(RowStore rows) {

    private static final Bytes NOTES = Bytes.of((byte) 9);
    private static final Bytes RETAINED = Bytes.of((byte) 10);
    private static final Bytes UNCONFIRMED = Bytes.of((byte) 11);

    /** A note with the revision that guards its next change, so that a repeated or outdated record has no effect. */
    record Stored(long revision, TransactionNote note) {}

    /** Returns the record that creates, replaces or deletes a note. */
    static LogRecord.RowsChanged change(@Nullable Stored before, @Nullable Stored after) {
        Horizon birth = Horizon.of(
                Objects.requireNonNull(before == null ? after : before).note().id());
        NavigableMap<Bytes, Bytes> puts = new TreeMap<>();
        if (after != null) {
            keysOf(after.note()).forEach(key -> puts.put(key, Bytes.EMPTY));
            puts.put(key(NOTES, birth), Bytes.ofLong(after.revision()).concat(NoteCodec.encode(after.note())));
        }
        List<Bytes> deletes = before == null ? new ArrayList<>() : keysOf(before.note());
        deletes.removeIf(puts::containsKey);
        Bytes expected = before == null ? Bytes.EMPTY : Bytes.ofLong(before.revision());
        return new LogRecord.RowsChanged(key(NOTES, birth), expected, puts, deletes, new TreeMap<>());
    }

    private static List<Bytes> keysOf(TransactionNote note) {
        Horizon birth = Horizon.of(note.id());
        List<Bytes> keys = new ArrayList<>(List.of(key(NOTES, birth)));
        if (note.isRetained()) {
            keys.add(key(RETAINED, birth));
        }
        if (note.hasUnconfirmedRollback()) {
            keys.add(key(UNCONFIRMED, birth));
        }
        return keys;
    }

    private static Bytes key(Bytes table, Horizon birth) {
        return table.concat(Bytes.ofLong(Long.MAX_VALUE - birth.term()))
                .concat(Bytes.ofLong(Long.MAX_VALUE - birth.sequence()));
    }

    /** Returns the note of a transaction, or null. A transaction that a restore has lost can share another's birth. */
    @Nullable
    Stored find(TransactionId id) {
        Stored stored = read(key(NOTES, Horizon.of(id)));
        return stored != null && stored.note().id().equals(id) ? stored : null;
    }

    /** Adds the details of a transaction's note, if it has one. */
    Transaction complete(Transaction view) {
        Stored stored = find(view.id());
        return stored == null ? view : stored.note().addTo(view);
    }

    /** Streams the newest retained notes. */
    Stream<Stored> retained(int limit) {
        return listedIn(RETAINED, limit);
    }

    /** Streams the newest notes that have an unconfirmed rollback. */
    Stream<Stored> unconfirmed(int limit) {
        // An index row can outlive its note's property if two changes were applied out of order.
        return listedIn(UNCONFIRMED, limit).filter(stored -> stored.note().hasUnconfirmedRollback());
    }

    private Stream<Stored> listedIn(Bytes index, int limit) {
        List<Bytes> keys = new ArrayList<>();
        rows.scan(index, index.endOfPrefix(), (key, _) -> {
            keys.add(NOTES.concat(key.slice(1, key.length())));
            return keys.size() < limit;
        });
        return keys.stream().flatMap(key -> Stream.ofNullable(read(key)));
    }

    /** Returns notes of transactions at or below the horizon. */
    List<Stored> expired(Horizon horizon, Predicate<TransactionId> wanted, int limit) {
        List<Stored> found = new ArrayList<>();
        rows.scan(key(NOTES, horizon), NOTES.endOfPrefix(), (_, value) -> {
            Stored stored = decode(value);
            if (wanted.test(stored.note().id())) {
                found.add(stored);
            }
            return found.size() < limit;
        });
        return found;
    }

    private @Nullable Stored read(Bytes key) {
        Bytes value = rows.get(key);
        return value == null ? null : decode(value);
    }

    private static Stored decode(Bytes value) {
        return new Stored(value.longAt(0), NoteCodec.decode(value.slice(Long.BYTES, value.length())));
    }
}
