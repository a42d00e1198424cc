package io.assent.protocol.simulation;

import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Batches a simulated leader's records and submits them to the log. Batches can be reordered, and the result of an
 * append can be delayed or stay unknown.
 */
final class AppendPipeline {

    /** How long a non-urgent record waits for other records to share its batch. */
    private static final long BATCH_DELAY = 20;

    private final CoordinatorNode node;
    private final long term;
    private final Simulation world;
    private final Scheduler scheduler;
    private final BooleanSupplier alive;
    private final BiConsumer<LogRecord, ApplyResult> applied;
    private final List<LogRecord> pending = new ArrayList<>();
    private boolean flushing;

    /** Creates a pipeline that reports the result of each record while its leader is alive. */
    AppendPipeline(
            CoordinatorNode node,
            long term,
            Simulation world,
            BooleanSupplier alive,
            BiConsumer<LogRecord, ApplyResult> applied) {
        this.term = term;
        this.node = node;
        this.world = world;
        this.scheduler = world.scheduler();
        this.alive = alive;
        this.applied = applied;
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    void add(LogRecord record) {
        pending.add(record);
        if (world.hooks().delaysNonUrgentRecords() && record instanceof LogRecord.OfTransaction one && one.mayWait()) {
            scheduler.after(BATCH_DELAY, "leader writes what nobody waits for", this::flush);
        } else if (!flushing) {
            flushing = true;
            scheduler.after(scheduler.between(0, 4), "leader writes", this::flush);
        }
    }

    private void flush() {
        flushing = false;
        if (!alive.getAsBoolean() || pending.isEmpty()) {
            return;
        }
        List<LogRecord> batch = new ArrayList<>(pending);
        pending.clear();
        // The random delay can reorder two batches.
        scheduler.after(scheduler.between(0, 6), "hand over", () -> handOver(batch));
    }

    private void handOver(List<LogRecord> records) {
        if (!alive.getAsBoolean()) {
            return;
        }
        Batch batch = new Batch(records);
        byte[] payload = new Payload(term, records).toByteArray();
        if (scheduler.chance(world.unknownAppend() / 2)) {
            // Raft does not respond, but may still append the batch later, even in a later term.
            scheduler.after(scheduler.between(0, 1_500), "append given up", batch::lost);
            if (scheduler.chance(0.7)) {
                scheduler.after(scheduler.between(5, 2_500), "late append", () -> node.submit(payload, batch));
            }
        } else if (!node.submit(payload, batch)) {
            long pause = node.leads() ? 10 : scheduler.between(30, 300);
            scheduler.after(pause, "refused", () -> records.forEach(this::add));
        } else {
            if (scheduler.chance(world.unknownAppend())) {
                batch.lost();
            }
            scheduler.after(1_000, "append times out", batch::lost);
        }
    }

    /** A batch in flight. Its result is reported at most once. */
    private final class Batch implements Replica.Submission {
        private final List<LogRecord> records;
        private boolean over;

        Batch(List<LogRecord> records) {
            this.records = records;
        }

        @Override
        public void applied(long entryTerm, List<ApplyResult> facts) {
            if (!over && alive.getAsBoolean()) {
                over = true;
                for (int i = 0; i < records.size(); i++) {
                    applied.accept(records.get(i), facts.get(i));
                }
            }
        }

        @Override
        public void lost() {
            if (over || !alive.getAsBoolean()) {
                return;
            }
            over = true;
            world.trace().moment("nobody knows whether a batch was appended");
            for (LogRecord record : records) {
                ApplyResult presumed = world.hooks().presumedResult(record);
                if (presumed == null) {
                    add(record);
                } else {
                    applied.accept(record, presumed);
                }
            }
        }
    }
}
