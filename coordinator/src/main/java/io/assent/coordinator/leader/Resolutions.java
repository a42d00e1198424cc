package io.assent.coordinator.leader;

import io.assent.protocol.Outcome;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Records operators' resolutions of branches, and responds once the log has applied them. The first resolution of a
 * branch stands (rule L17).
 *
 * <p>Confined to the group's event loop. Its size is bounded by the number of records in flight.
 */
final class Resolutions {

    private final IdentityHashMap<LogRecord, Request.Resolve> pendingByRecord = new IdentityHashMap<>();
    private final Leader.Context context;
    private final TransactionTable table;
    private final AppendPipeline pipeline;
    private final NoteKeeper notes;
    private final GroupReader reader;

    Resolutions(Leader.Context context, TransactionTable table, AppendPipeline pipeline, NoteKeeper notes) {
        this.context = context;
        this.table = table;
        this.pipeline = pipeline;
        this.notes = notes;
        this.reader =
                new GroupReader(context.log().state(), table, context.settings().clock());
    }

    /** Rejects a request that differs from the branch's resolution, and then returns true. */
    boolean rejectIfResolved(Request.Resolve request) {
        String participant = request.resolution().participant();
        Transaction view = reader.show(request.id());
        // A resolved branch is open if its leader has failed between two records, or it has since reported a heuristic.
        if (view == null || (reader.state().waitsFor(request.id(), participant) && !isInFlight(request))) {
            return false;
        }
        Optional<LeaderResponse> rejection = view.resolutionOf(participant)
                .map(earlier -> earlier.respondTo(request.resolution(), view))
                .filter(LeaderResponse.AlreadyResolved.class::isInstance);
        rejection.ifPresent(request.response()::complete);
        return rejection.isPresent();
    }

    private boolean isInFlight(Request.Resolve request) {
        return pendingByRecord.values().stream()
                .anyMatch(other -> other.id().equals(request.id())
                        && other.resolution()
                                .participant()
                                .equals(request.resolution().participant()));
    }

    /**
     * Applies an operator's confirmation that a branch of an aborted transaction has rolled back. It changes only the
     * transaction's note, because no protocol waits for that branch.
     *
     * @return false if the request is another kind of resolution
     */
    boolean confirmRollback(Request.Resolve request) {
        TransactionEntry entry = table.get(request.id());
        TransactionEntry aborted = entry != null && entry.role().phase() == Phase.ABORTING
                ? entry
                : table.unconfirmedAborts().get(request.id());
        if (aborted == null
                || request.resolution().outcome() != Outcome.ABORTED
                || !table.unconfirmedAborts()
                        .confirm(aborted, request.resolution().participant())) {
            return false;
        }
        record(aborted, request);
        AuditLog.resolved(request);
        addToTimeline(aborted, request);
        notes.update(aborted);
        if (!table.contains(request.id())) {
            context.settings().archive().add(aborted.toView(), aborted.timeline()::read);
        }
        CompletableFuture<LeaderResponse> barrier = new CompletableFuture<>();
        var _ = barrier.thenAccept(result -> request.response()
                .complete(
                        result instanceof LeaderResponse.Barrier
                                ? new LeaderResponse.Shown(aborted.toView(), false)
                                : result));
        pipeline.addBarrier(barrier);
        return true;
    }

    /** Records a resolution for which the transaction's role is about to append a record. */
    void await(TransactionEntry entry, LogRecord record, Request.Resolve request) {
        record(entry, request);
        pendingByRecord.put(record, request);
        if (!(record instanceof LogRecord.HeuristicReported)) { // A heuristic report is audited in its second step.
            AuditLog.resolved(request);
        }
    }

    private void record(TransactionEntry entry, Request.Resolve request) {
        Group.Resolution given = request.resolution();
        if (entry.toView()
                .resolutionOf(given.participant())
                .filter(earlier -> earlier.isRepeatedBy(given))
                .isEmpty()) {
            entry.addResolution(new Transaction.Resolution(
                    given.participant(),
                    given.outcome(),
                    given.operator(),
                    given.requestedBy(),
                    given.reason(),
                    context.now()));
        }
    }

    /** Adds a resolution to the timeline once its final record has been applied. */
    void addToTimeline(LogRecord record, ApplyResult result, TransactionEntry entry) {
        Request.Resolve request = pendingByRecord.get(record);
        if (request != null
                && result instanceof ApplyResult.Known
                && !(record instanceof LogRecord.HeuristicReported)) {
            addToTimeline(entry, request);
        }
    }

    private void addToTimeline(TransactionEntry entry, Request.Resolve request) {
        entry.toView()
                .resolutionOf(request.resolution().participant())
                .ifPresent(resolution -> entry.timeline()
                        .add(
                                context.now(),
                                Timeline.Type.RESOLVED,
                                resolution.participant(),
                                resolution.outcome() + " by " + resolution.authors() + ": " + resolution.reason()));
    }

    /**
     * Completes the request that is waiting for this record, if any.
     *
     * @return the request if it needs a second step and must be handled again, otherwise null
     */
    Request.@Nullable Resolve complete(LogRecord record, ApplyResult result) {
        Request.Resolve request = pendingByRecord.remove(record);
        if (request == null) {
            return null;
        }
        if (result instanceof ApplyResult.Known && record instanceof LogRecord.HeuristicReported) {
            return request;
        }
        request.response()
                .complete(
                        result instanceof ApplyResult.Known
                                ? new StateResponses(reader).currentView(request.id())
                                : LeaderResponse.Plain.LEADER_CHANGED);
        return null;
    }

    void abandon() {
        pendingByRecord.values().forEach(request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        pendingByRecord.clear();
    }
}
