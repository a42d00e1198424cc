package io.assent.protocol.saga;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.RowStore;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Lays out sagas and their indexes in a group's {@link RowStore}. The layout is persistent.
 *
 * <p>The leader logs the rows that a change produces, guarded by the saga's revision. Replicas therefore never run the
 * state machine, and a repeated or outdated record has no effect (S2). The first byte of a key selects its table:
 *
 * <ol>
 *   <li>Sagas, by ID.
 *   <li>All sagas, by phase and then newest first. The value is the saga's name.
 *   <li>The next deadline of each saga, by incarnation and time. A restore thus suspends all deadlines.
 *   <li>The callbacks that are due, by host.
 *   <li>The number of sagas in each phase.
 *   <li>The number of active top-level sagas of each incarnation.
 *   <li>The finished sagas, by the time of the retention clock at which they finished.
 *   <li>The {@linkplain #retentionTime retention clock}.
 * </ol>
 */
public final class SagaRows {

    private static final Bytes SAGAS = Bytes.of((byte) 1);
    private static final Bytes BY_PHASE = Bytes.of((byte) 2);
    private static final Bytes DEADLINES = Bytes.of((byte) 3);
    private static final Bytes CALLBACKS = Bytes.of((byte) 4);
    private static final Bytes PHASE_COUNTS = Bytes.of((byte) 5);
    private static final Bytes ACTIVE_COUNTS = Bytes.of((byte) 6);
    private static final Bytes FINISHED = Bytes.of((byte) 7);
    private static final Bytes RETENTION_CLOCK = Bytes.of((byte) 8);

    private final RowStore rows;

    /** A position in the list of one phase. Positions sort newest first. */
    public record Position(long since, SagaId id) implements Comparable<Position> {

        /** Returns the position before all sagas that entered their phase at the given time or earlier. */
        public static Position at(long time) {
            return new Position(time, new SagaId(Bytes.of(new byte[SagaId.LENGTH])));
        }

        /** Returns whether this position follows the other one in the order of results. */
        public boolean isOlderThan(Position other) {
            return compareTo(other) > 0;
        }

        @Override
        public int compareTo(Position other) {
            return since == other.since ? id.compareTo(other.id) : Long.compare(other.since, since);
        }
    }

    /** A saga and its next deadline, or the time of the retention clock at which it finished. */
    public record Deadline(long at, SagaId id) {}

    /** A participant to which a callback is due. */
    public record Recipient(SagaId id, int participant) {}

    /** Creates a reader. Any thread may use it. */
    public SagaRows(RowStore rows) {
        this.rows = rows;
    }

    // Writing

    /**
     * Returns the record that replaces one state of a saga with another.
     *
     * @param before the applied state, or null to create the saga
     * @param after the next state, or null to delete the saga
     */
    public static LogRecord.RowsChanged change(@Nullable Saga before, @Nullable Saga after) {
        Bytes key = SAGAS.concat(
                Objects.requireNonNull(before == null ? after : before).id().bytes());
        NavigableMap<Bytes, Bytes> old = indexesOf(before);
        NavigableMap<Bytes, Bytes> puts = indexesOf(after);
        List<Bytes> deletes = new ArrayList<>(old.keySet());
        deletes.removeIf(puts::containsKey);
        puts.keySet().removeIf(old::containsKey);
        if (after == null) {
            deletes.add(key);
        } else {
            puts.put(key, SagaCodec.encode(after));
        }
        SortedMap<Bytes, Long> increments = new TreeMap<>();
        countsOf(before).forEach(count -> increments.merge(count, -1L, Long::sum));
        countsOf(after).forEach(count -> increments.merge(count, 1L, Long::sum));
        increments.values().removeIf(amount -> amount == 0);
        Bytes expected =
                before == null ? Bytes.EMPTY : Bytes.ofLong(before.stamp().revision());
        return new LogRecord.RowsChanged(key, expected, puts, deletes, increments);
    }

    /** Returns the same record as {@link #change(Saga, Saga)}, which also starts the retention of a finished saga. */
    public static LogRecord.RowsChanged change(Saga before, Saga after, long retentionTime) {
        LogRecord.RowsChanged record = change(before, after);
        if (after.phase() != SagaPhase.FINISHED || before.phase() == SagaPhase.FINISHED) {
            return record;
        }
        NavigableMap<Bytes, Bytes> puts = new TreeMap<>(record.puts());
        puts.put(finishedKey(retentionTime).concat(after.id().bytes()), Bytes.EMPTY);
        return new LogRecord.RowsChanged(
                record.guard(), record.expected(), puts, record.deletes(), record.increments());
    }

    /** Returns the record that deletes a saga which {@link #finished} has listed with the given time. */
    public static LogRecord.RowsChanged expire(Saga saga, long retentionTime) {
        LogRecord.RowsChanged record = change(saga, null);
        List<Bytes> deletes = new ArrayList<>(record.deletes());
        deletes.add(finishedKey(retentionTime).concat(saga.id().bytes()));
        return new LogRecord.RowsChanged(
                record.guard(), record.expected(), record.puts(), deletes, record.increments());
    }

    /** Returns the record that moves the retention clock from its stored time to a later one. */
    public static LogRecord.RowsChanged advanceRetentionTime(long stored, long next) {
        return new LogRecord.RowsChanged(
                RETENTION_CLOCK,
                stored == 0 ? Bytes.EMPTY : Bytes.ofLong(stored),
                new TreeMap<>(Map.of(RETENTION_CLOCK, Bytes.ofLong(next))),
                List.of(),
                new TreeMap<>());
    }

    private static Bytes finishedKey(long retentionTime) {
        return FINISHED.concat(Bytes.ofLong(retentionTime));
    }

    private static NavigableMap<Bytes, Bytes> indexesOf(@Nullable Saga saga) {
        NavigableMap<Bytes, Bytes> indexes = new TreeMap<>();
        if (saga == null) {
            return indexes;
        }
        indexes.put(
                keyOf(saga.phase(), new Position(saga.stamp().since(), saga.id())),
                Bytes.of(saga.root().name().getBytes(StandardCharsets.UTF_8)));
        if (saga.nextDeadline() != Scope.NO_DEADLINE) {
            indexes.put(
                    deadlineKey(saga.incarnation(), saga.nextDeadline())
                            .concat(saga.id().bytes()),
                    Bytes.EMPTY);
        }
        for (Callback callback : Callbacks.due(saga)) {
            indexes.put(keyOf(hostOf(saga, callback), new Recipient(saga.id(), callback.participant())), Bytes.EMPTY);
        }
        return indexes;
    }

    private static List<Bytes> countsOf(@Nullable Saga saga) {
        if (saga == null) {
            return List.of();
        }
        Bytes phase = keyOf(PHASE_COUNTS, saga.phase());
        return saga.root().isActive() ? List.of(phase, activeKey(saga.incarnation())) : List.of(phase);
    }

    /** Returns a hash of the host and port to which a callback goes. Hosts with equal hashes only share a queue. */
    public static long hostOf(Saga saga, Callback callback) {
        String url =
                saga.participant(callback.participant()).orElseThrow().links().url(callback.relation());
        String[] parts = Links.withoutQuery(url).split("/", 4);
        return Integer.toUnsignedLong(parts[Math.min(2, parts.length - 1)].hashCode());
    }

    private static Bytes keyOf(Bytes table, SagaPhase phase) {
        int code = switch (phase) {
            case ACTIVE -> 0;
            case ENDING -> 1;
            case FAILED -> 2;
            case FINISHED -> 3;
        };
        return table.concat(Bytes.of((byte) code));
    }

    private static Bytes keyOf(SagaPhase phase, Position position) {
        return keyOf(BY_PHASE, phase)
                .concat(Bytes.ofLong(Long.MAX_VALUE - position.since()))
                .concat(position.id().bytes());
    }

    private static Bytes keyOf(long host, Recipient recipient) {
        return hostKey(host).concat(recipient.id().bytes()).concat(Bytes.ofLong(recipient.participant()));
    }

    private static Bytes hostKey(long host) {
        return CALLBACKS.concat(Bytes.ofLong(host));
    }

    private static Bytes deadlineKey(long incarnation, long time) {
        return DEADLINES.concat(Bytes.ofLong(incarnation)).concat(Bytes.ofLong(time));
    }

    private static Bytes activeKey(long incarnation) {
        return ACTIVE_COUNTS.concat(Bytes.ofLong(incarnation));
    }

    private static SagaId idAt(Bytes key, int offset) {
        return new SagaId(key.slice(offset, offset + SagaId.LENGTH));
    }

    // Reading

    /** Returns the applied state of a saga, or null if the group does not have it. */
    public @Nullable Saga find(SagaId id) {
        Bytes value = rows.get(SAGAS.concat(id.bytes()));
        return value == null ? null : SagaCodec.decode(id, value);
    }

    /** Returns whether the saga of a record from {@link #change} has exactly the state that the record writes. */
    public boolean reflects(LogRecord.RowsChanged record) {
        return Objects.equals(rows.get(record.guard()), record.puts().get(record.guard()));
    }

    /**
     * Returns the stored time of the retention clock in milliseconds. Each leader continues from it with its monotonic
     * clock, so a wrong wall clock and time without a leader can only lengthen retention.
     */
    public long retentionTime() {
        return rows.count(RETENTION_CLOCK);
    }

    /** Returns the first sagas that finished in a range of the retention clock, which excludes {@code to}. */
    public List<Deadline> finished(long from, long to, int limit) {
        List<Deadline> found = new ArrayList<>();
        rows.scan(finishedKey(from), finishedKey(to), (key, value) -> {
            found.add(new Deadline(key.longAt(1), idAt(key, 1 + Long.BYTES)));
            return found.size() < limit;
        });
        return found;
    }

    public long count(SagaPhase phase) {
        return rows.count(keyOf(PHASE_COUNTS, phase));
    }

    /** Returns the number of {@linkplain Saga#isHeld held} sagas. */
    public long countHeld(long incarnation) {
        long[] held = {0};
        rows.scan(ACTIVE_COUNTS, ACTIVE_COUNTS.endOfPrefix(), (key, count) -> {
            held[0] += key.equals(activeKey(incarnation)) ? 0 : count.longAt(0);
            return true;
        });
        return held[0];
    }

    /**
     * Visits the sagas of a phase, newest first.
     *
     * @param after the position after which to start
     * @param oldest the earliest time to include
     * @param visitor receives each position and name, and returns whether to continue
     */
    public void scan(SagaPhase phase, Position after, long oldest, BiPredicate<Position, String> visitor) {
        rows.scan(keyOf(phase, after).next(), keyOf(phase, Position.at(oldest - 1)), (key, name) -> {
            Position position = new Position(Long.MAX_VALUE - key.longAt(2), idAt(key, 2 + Long.BYTES));
            return visitor.test(position, new String(name.toByteArray(), StandardCharsets.UTF_8));
        });
    }

    /** Returns the earliest deadlines from {@code from}, inclusive, to {@code to}, exclusive, of sagas not held. */
    public List<Deadline> deadlines(long incarnation, long from, long to, int limit) {
        List<Deadline> found = new ArrayList<>();
        rows.scan(deadlineKey(incarnation, from), deadlineKey(incarnation, to), (key, value) -> {
            found.add(new Deadline(key.longAt(1 + Long.BYTES), idAt(key, 1 + 2 * Long.BYTES)));
            return found.size() < limit;
        });
        return found;
    }

    /** Returns the first {@linkplain #hostOf host}, starting at the given one, to which a callback is due. */
    public OptionalLong nextHost(long from) {
        List<Long> found = new ArrayList<>();
        rows.scan(hostKey(from), CALLBACKS.endOfPrefix(), (key, value) -> {
            found.add(key.longAt(1));
            return false;
        });
        return found.stream().mapToLong(Long::longValue).findFirst();
    }

    /**
     * Returns the participants on a host to which a callback is due, oldest saga first.
     *
     * @param after the participant after which to start, or null to start with the first
     */
    public List<Recipient> recipients(long host, @Nullable Recipient after, int limit) {
        List<Recipient> found = new ArrayList<>();
        rows.scan(after == null ? hostKey(host) : keyOf(host, after).next(), hostKey(host + 1), (key, value) -> {
            found.add(new Recipient(idAt(key, 1 + Long.BYTES), (int) key.longAt(1 + Long.BYTES + SagaId.LENGTH)));
            return found.size() < limit;
        });
        return found;
    }
}
