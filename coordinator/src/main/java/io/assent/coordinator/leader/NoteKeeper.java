package io.assent.coordinator.leader;

import io.assent.coordinator.leader.NoteRows.Stored;
import io.assent.protocol.Outcome;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@linkplain TransactionNote notes} of a leader's transactions up to date (rule L16).
 *
 * <p>Most transactions never have a note. One with labels gets it with its first record, because only the labels
 * identify its business operation. Any other gets it once it is <i>stuck</i>: a message has failed, or it has waited
 * for a second. A note is deleted when its transaction finishes, unless it is
 * {@linkplain TransactionNote#isRetained retained} until the horizon passes it.
 *
 * <p>Confined to the group's event loop.
 */
final class NoteKeeper {

    private static final long SWEEP_MILLIS = 1_000;
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Limits the records of one sweep, because every transaction of an overloaded leader looks stuck. */
    private static final int MAX_PER_SWEEP = 500;

    /** A larger note is not stored. It would have to exceed the default limits of a transaction. */
    private static final int MAX_BYTES = Log.MAX_ENTRY_BYTES - 64 * 1024;

    private final GroupState state;
    private final TransactionTable table;
    private final AppendPipeline pipeline;
    private final IdentityHashMap<LogRecord, Write> inFlight = new IdentityHashMap<>();
    private long nextSweepAt;

    /** The horizon up to which the deletion of all notes has been requested. */
    private Horizon deletedUpTo = Horizon.NONE;

    private record Write(TransactionEntry entry, @Nullable Stored after) {}

    NoteKeeper(GroupState state, TransactionTable table, AppendPipeline pipeline) {
        this.state = state;
        this.table = table;
        this.pipeline = pipeline;
    }

    NoteRows rows() {
        return new NoteRows(state.rows());
    }

    /** Updates the note of a transaction that is about to append a record, so that one log entry has both. */
    void beforeAppend(TransactionEntry entry) {
        update(entry, entry.description().hasLabels());
    }

    void markStuck(TransactionEntry entry) {
        if (!entry.isStuck() && entry.role().phase() != Phase.ACTIVE) {
            entry.markStuck();
            update(entry);
        }
    }

    /** Appends the change, if any, that gives the transaction the note that it needs now. */
    void update(TransactionEntry entry) {
        update(entry, false);
    }

    private void update(TransactionEntry entry, boolean creates) {
        Stored before = entry.note();
        TransactionNote wanted = wantedNote(entry, creates);
        if (Objects.equals(wanted, before == null ? null : before.note())) {
            return;
        }
        Stored after = wanted == null ? null : new Stored(before == null ? 1 : before.revision() + 1, wanted);
        LogRecord.RowsChanged record = NoteRows.change(before, after);
        if (record.size() <= MAX_BYTES) {
            entry.setNote(after);
            inFlight.put(record, new Write(entry, after));
            pipeline.add(record);
        }
    }

    private @Nullable TransactionNote wantedNote(TransactionEntry entry, boolean creates) {
        CoordinatorRole role = entry.role();
        Stored current = entry.note();
        if (!role.progress().heuristics().isEmpty()
                || !entry.resolutions().isEmpty()
                || (role.outcome() == Outcome.ABORTED && TransactionNote.isByOperator(role.reason()))
                || (current != null && current.note().isRetained())) {
            return TransactionNote.of(entry.toView(), true);
        }
        if ((current == null && !creates && !entry.isStuck()) || hasFinished(role)) {
            return null;
        }
        boolean withAbort = entry.isStuck() && role.outcome() == Outcome.ABORTED;
        if (!withAbort && current != null) {
            return current.note();
        }
        return withAbort || !entry.description().equals(Transaction.Description.NONE)
                ? TransactionNote.of(entry.toView(), withAbort)
                : null;
    }

    private boolean hasFinished(CoordinatorRole role) {
        return switch (role.phase()) {
            case COMMITTED, EXPIRED, DROPPED -> true;
            case ABORTED ->
                !table.contains(role.id()) && table.unconfirmedAborts().get(role.id()) == null;
            default -> false;
        };
    }

    /** Writes a note again if its latest record had no effect, because records in flight have no order (G4). */
    void onApplied(LogRecord.RowsChanged record, ApplyResult result) {
        Write write = inFlight.remove(record);
        if (write != null
                && result == ApplyResult.Known.EXPIRED
                && Objects.equals(write.entry().note(), write.after())) {
            write.entry().setNote(rows().find(write.entry().role().id()));
            update(write.entry(), write.after() != null);
        }
    }

    /** Notes the transactions that have become stuck, and deletes the notes that have expired. */
    void runDueTasks(long now, long nanos) {
        if (now < nextSweepAt) {
            return;
        }
        nextSweepAt = now + SWEEP_MILLIS;
        table.entries().stream()
                .filter(entry -> !entry.isStuck()
                        && entry.role().phase() != Phase.ACTIVE
                        && nanos - entry.phaseSince() >= STUCK_NANOS)
                .limit(MAX_PER_SWEEP)
                .forEach(this::markStuck);
        Horizon horizon = state.horizon();
        if (!horizon.equals(deletedUpTo)) {
            List<Stored> expired =
                    rows().expired(horizon, id -> table.unconfirmedAborts().get(id) == null, MAX_PER_SWEEP);
            expired.forEach(stored -> pipeline.add(NoteRows.change(stored, null)));
            deletedUpTo = expired.size() < MAX_PER_SWEEP ? horizon : deletedUpTo;
        }
    }
}
