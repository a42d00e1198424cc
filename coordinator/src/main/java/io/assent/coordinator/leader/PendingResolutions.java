package io.assent.coordinator.leader;

import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks operators' branch resolutions until their log records are applied, and writes them to the audit log.
 *
 * <p>Confined to the group's event loop. Its size is bounded by the number of records in flight.
 */
final class PendingResolutions {

    private final IdentityHashMap<LogRecord, Request.Resolve> pendingByRecord = new IdentityHashMap<>();
    private final StateResponses stateResponses;

    PendingResolutions(StateResponses stateResponses) {
        this.stateResponses = stateResponses;
    }

    void await(LogRecord record, Request.Resolve request) {
        pendingByRecord.put(record, request);
        if (!(record instanceof LogRecord.HeuristicReported)) { // A heuristic report is audited in its second step.
            AuditLog.resolved(request);
        }
    }

    /** Adds a resolution to the timeline once its final record has been applied. */
    void addToTimeline(LogRecord record, ApplyResult result, CompactTimeline timeline, long now) {
        Request.Resolve request = pendingByRecord.get(record);
        if (request != null
                && result instanceof ApplyResult.Known
                && !(record instanceof LogRecord.HeuristicReported)) {
            addToTimeline(request.resolution(), timeline, now);
        }
    }

    static void addToTimeline(Group.Resolution resolution, CompactTimeline timeline, long now) {
        timeline.add(
                now,
                Timeline.Type.RESOLVED,
                resolution.participant(),
                resolution.outcome() + " by " + resolution.operator() + ": " + resolution.reason());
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
                                ? stateResponses.currentView(request.id())
                                : LeaderResponse.Plain.LEADER_CHANGED);
        return null;
    }

    void abandon() {
        pendingByRecord.values().forEach(request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        pendingByRecord.clear();
    }
}
