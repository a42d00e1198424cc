package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.BatchId;
import io.assent.protocol.state.ApplyResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the events that a log reports to its listener. */
final class Recorder implements Log.Listener {

    sealed interface Event {}

    record Applied(BatchId id, long index, long term, List<ApplyResult> results) implements Event {}

    record Rejected(BatchId id) implements Event {}

    record Unknown(BatchId id) implements Event {}

    record Gained(long term) implements Event {}

    record Lost() implements Event {}

    private final List<Event> all = new CopyOnWriteArrayList<>();
    private final Map<BatchId, List<Event>> byBatch = new ConcurrentHashMap<>();
    private final Map<BatchId, CompletableFuture<Event>> first = new ConcurrentHashMap<>();

    @Override
    public void applied(BatchId id, long index, long term, List<ApplyResult> results) {
        addResult(id, new Applied(id, index, term, results));
    }

    @Override
    public void rejected(BatchId id) {
        addResult(id, new Rejected(id));
    }

    @Override
    public void unknown(BatchId id) {
        addResult(id, new Unknown(id));
    }

    @Override
    public void gained(long term) {
        all.add(new Gained(term));
    }

    @Override
    public void lost() {
        all.add(new Lost());
    }

    private void addResult(BatchId id, Event event) {
        all.add(event);
        byBatch.computeIfAbsent(id, key -> new CopyOnWriteArrayList<>()).add(event);
        first(id).complete(event);
    }

    /** Returns a future for the first result of a batch. */
    CompletableFuture<Event> first(BatchId id) {
        return first.computeIfAbsent(id, key -> new CompletableFuture<>());
    }

    /** Returns all events in order. */
    List<Event> all() {
        return new ArrayList<>(all);
    }

    /** Returns the results of a batch. A correct log reports exactly one. */
    List<Event> of(BatchId id) {
        return byBatch.getOrDefault(id, List.of());
    }
}
