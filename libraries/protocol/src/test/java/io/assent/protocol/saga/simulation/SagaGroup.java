package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.simulation.Violation;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.InMemoryRows;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import io.assent.protocol.state.RowStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A model of one group's log. Only the leader of the latest term commits records. Each leader has its own replica, which
 * it builds from the encoded log and snapshots.
 */
final class SagaGroup {

    /**
     * A record and its cause, which only the checks see.
     *
     * @param event the event, or null if the record creates or deletes the saga
     * @param at the time at which the leader handled the event
     */
    record Write(
            SagaId id,
            LogRecord.RowsChanged record,
            @Nullable SagaEvent event,
            long at) {}

    private record Entry(Bytes records, long term) {}

    private record Snapshot(Bytes state, int index) {}

    private final SagaSimulation simulation;
    private final List<Entry> log = new ArrayList<>();
    private final List<Write> inFlight = new ArrayList<>();
    private final List<Snapshot> snapshots = new ArrayList<>();
    private final List<SimulatedLeader> leaders = new ArrayList<>();
    private GroupState committed = new GroupState(0);
    private long term = 1;
    private long incarnation = 1;

    SagaGroup(SagaSimulation simulation) {
        this.simulation = simulation;
        committed.apply(new LogRecord.Version(ClusterVersion.MINIMUM), term);
        takeSnapshot();
    }

    long incarnation() {
        return incarnation;
    }

    boolean isLatest(long leaderTerm) {
        return leaderTerm == term;
    }

    Optional<SimulatedLeader> anyLeader() {
        return leaders.isEmpty() ? Optional.empty() : Optional.of(simulation.pick(leaders));
    }

    boolean isRunning(SimulatedLeader leader) {
        return leaders.contains(leader);
    }

    /** Commits a record after a delay unless the term ends first, and then notifies its author. */
    void append(long author, Write write, Runnable onCommitted) {
        if (!isLatest(author)) {
            return;
        }
        inFlight.add(write);
        simulation.after(simulation.scheduler.between(1, simulation.fault() ? 500 : 40), () -> {
            if (isLatest(author)) {
                inFlight.remove(write);
                commit(write);
                simulation.after(simulation.scheduler.between(0, 10), onCommitted);
                if (simulation.fault()) {
                    simulation.after(simulation.scheduler.between(1, 1_000), () -> repeat(author, write));
                }
            }
        });
    }

    private void repeat(long author, Write write) {
        if (isLatest(author)) {
            simulation.reach("a record was committed twice");
            commit(write);
        }
    }

    private void commit(Write write) {
        log.add(new Entry(Bytes.of(LogRecordCodec.encode(List.of(write.record()))), term));
        if (simulation.mutant.apply(committed, write.record(), term) == ApplyResult.Known.APPLIED) {
            Saga saga = new SagaRows(committed.rows()).find(write.id());
            simulation.trace(() -> "committed " + write.id() + " " + write.event() + " -> " + saga);
            simulation.history(write.id()).onCommitted(write, saga);
        }
    }

    /** Applies the committed entries from an index on to a replica, and returns the next index. */
    int catchUp(GroupState replica, int from) {
        for (Entry entry : log.subList(from, log.size())) {
            for (LogRecord record : LogRecordCodec.decode(entry.records().toByteArray())) {
                simulation.mutant.apply(replica, (LogRecord.RowsChanged) record, entry.term());
            }
        }
        return log.size();
    }

    /** Ends the term. Each record in flight is committed without a notification, or is lost. */
    void changeLeader() {
        simulation.trace(() -> "term " + term + " ends");
        for (Write write : inFlight) {
            boolean survives = simulation.scheduler.chance(0.5);
            simulation.reach(survives ? "a record outlived its leader" : "a record was lost with its leader");
            if (survives) {
                commit(write);
            }
        }
        for (SimulatedLeader deposed : leaders) {
            long remaining = simulation.scheduler.chance(0.5) ? 0 : simulation.scheduler.between(0, 2_000);
            simulation.after(remaining, () -> leaders.remove(deposed));
        }
        elect();
    }

    /** Starts a term, whose leader is ready once it has replayed the log from any snapshot. */
    void elect() {
        inFlight.clear();
        long elected = ++term;
        simulation.after(simulation.scheduler.between(1, 300), () -> {
            if (isLatest(elected)) {
                Snapshot snapshot = simulation.pick(snapshots);
                GroupState replica = decode(snapshot.state());
                if (!rowsOf(replica.rows()).isEmpty() && snapshot.index() < log.size()) {
                    simulation.reach("a leader replayed the log after a snapshot with sagas");
                }
                SimulatedLeader leader =
                        new SimulatedLeader(simulation, elected, replica, catchUp(replica, snapshot.index()));
                checkRows(replica);
                leaders.add(leader);
                leader.tick();
            }
        });
    }

    void takeSnapshot() {
        snapshots.add(new Snapshot(encode(committed), log.size()));
    }

    /** Takes a backup now, and later replaces the group with it. */
    void backUpAndRestore() {
        Bytes backup = encode(committed);
        simulation.after(simulation.scheduler.between(0, 3_000), () -> {
            simulation.trace(() -> "the backup is restored");
            committed = decode(backup);
            incarnation++;
            leaders.clear();
            snapshots.clear();
            takeSnapshot();
            SagaRows rows = new SagaRows(committed.rows());
            simulation.histories().forEach(history -> history.onRestored(rows.find(history.id())));
            elect();
        });
    }

    boolean isEmpty() {
        return rowsOf(committed.rows()).isEmpty();
    }

    /** Returns the committed sagas. */
    List<Saga> sagas() {
        SagaRows rows = new SagaRows(committed.rows());
        return simulation.histories().stream()
                .flatMap(history -> Stream.ofNullable(rows.find(history.id())))
                .toList();
    }

    /** Checks that a replica has the committed rows, and that the indexes and counts describe its sagas. */
    private void checkRows(GroupState replica) {
        List<Saga> sagas = sagas();
        RowStore rebuilt = new InMemoryRows();
        Map<Bytes, Long> counts = new TreeMap<>();
        for (Saga saga : sagas) {
            LogRecord.RowsChanged creation = SagaRows.change(null, saga);
            creation.puts().forEach(rebuilt::put);
            creation.increments().forEach((key, amount) -> counts.merge(key, amount, Long::sum));
        }
        counts.forEach((key, count) -> rebuilt.put(key, Bytes.ofLong(count)));
        SagaRows rows = new SagaRows(replica.rows());
        long held = sagas.stream().filter(saga -> saga.isHeld(incarnation)).count();
        long finished = sagas.stream()
                .filter(saga -> saga.phase() == SagaPhase.FINISHED
                        && Callbacks.due(saga).isEmpty())
                .count();
        if (!rowsOf(replica.rows()).equals(rowsOf(rebuilt))
                || rows.countHeld(incarnation) != held
                || rows.count(SagaPhase.FINISHED) != finished) {
            throw new Violation("I37", "The rows of the leader of term " + term + " do not describe " + sagas);
        }
    }

    private static Map<Bytes, Bytes> rowsOf(RowStore rows) {
        Map<Bytes, Bytes> all = new TreeMap<>();
        rows.scan(Bytes.EMPTY, RowStore.END, (key, value) -> {
            all.put(key, value);
            return true;
        });
        return all;
    }

    private static Bytes encode(GroupState state) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            GroupStateCodec.write(state, new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Bytes.of(bytes.toByteArray());
    }

    private static GroupState decode(Bytes snapshot) {
        try {
            return GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
