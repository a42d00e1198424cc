package io.assent.coordinator.crash;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Worker;
import io.assent.protocol.CrashPoints;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Passes a crash point before and after each log record is submitted, and when it is applied. */
final class CrashingLog implements Log {

    private final Log log;
    private final CrashPoints points;
    private final Map<BatchId, List<LogRecord>> inFlight = new ConcurrentHashMap<>();

    CrashingLog(Log log, CrashPoints points) {
        this.log = log;
        this.points = points;
    }

    @Override
    public long commitIndex() {
        return log.commitIndex();
    }

    @Override
    public boolean canCommit() {
        return log.canCommit();
    }

    @Override
    public Optional<String> snapshotFailure() {
        return log.snapshotFailure();
    }

    @Override
    public List<Worker> workers() {
        return log.workers();
    }

    @Override
    public void listen(Listener listener) {
        log.listen(new Listener() {
            @Override
            public void applied(BatchId id, long index, long term, List<ApplyResult> results) {
                passAll("applied", inFlight.getOrDefault(id, List.of()));
                inFlight.remove(id);
                listener.applied(id, index, term, results);
            }

            @Override
            public void rejected(BatchId id) {
                inFlight.remove(id);
                listener.rejected(id);
            }

            @Override
            public void unknown(BatchId id) {
                inFlight.remove(id);
                listener.unknown(id);
            }

            @Override
            public void gained(long term) {
                listener.gained(term);
            }

            @Override
            public void lost() {
                listener.lost();
            }
        });
    }

    @Override
    public void append(BatchId id, long term, List<LogRecord> batch) {
        passAll("before-append", batch);
        inFlight.put(id, batch);
        log.append(id, term, batch);
        passAll("after-append", batch);
    }

    private void passAll(String when, List<LogRecord> batch) {
        for (LogRecord record : batch) {
            points.pass(when + "-" + nameOf(record));
        }
    }

    /** Distinguishes the record of a begin with an idempotency key from the record that fixes the members. */
    private static String nameOf(LogRecord record) {
        return record instanceof LogRecord.Enrolled enrolled && enrolled.members() == null
                ? "begun"
                : CrashPoints.nameOf(record);
    }

    @Override
    public GroupState state() {
        return log.state();
    }

    @Override
    public long appliedIndex() {
        return log.appliedIndex();
    }

    @Override
    public long staleMillis() {
        return log.staleMillis();
    }

    @Override
    public Leadership leadership() {
        return log.leadership();
    }

    @Override
    public Status status() {
        return log.status();
    }

    @Override
    public boolean isAlone() {
        return log.isAlone();
    }

    @Override
    public String replica() {
        return log.replica();
    }

    @Override
    public CompletionStage<?> handOver(Predicate<String> to) {
        return log.handOver(to);
    }

    @Override
    public CompletionStage<Members> settle(String node, @Nullable String replica) {
        return log.settle(node, replica);
    }

    @Override
    public boolean isStoreBacklogged() {
        return log.isStoreBacklogged();
    }

    @Override
    public boolean awaitsAcceptorReplacement() {
        return log.awaitsAcceptorReplacement();
    }

    @Override
    public List<Replica> acceptorReplicas() {
        return log.acceptorReplicas();
    }
}
