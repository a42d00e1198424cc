package io.assent.coordinator.leader;

import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks operators' branch resolutions until their log records are applied, and writes them to the audit log.
 *
 * <p>Confined to the group's event loop. Its size is bounded by the number of records in flight.
 */
final class Resolutions {

    /** A dedicated logger, so that audit entries can be routed to a separate destination. */
    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final IdentityHashMap<LogRecord, Request.Resolve> waiting = new IdentityHashMap<>();
    private final StateAnswers answers;

    Resolutions(StateAnswers answers) {
        this.answers = answers;
    }

    void await(LogRecord record, Request.Resolve request) {
        waiting.put(record, request);
        if (!(record instanceof LogRecord.HeuristicReported)) { // A heuristic report is audited in its second step.
            AUDIT.info(
                    "An operator resolves a branch: transaction={} branch={} outcome={} by=\"{}\" reason=\"{}\""
                            + " caller=\"{}\"",
                    request.id(),
                    request.told().participant(),
                    request.told().outcome(),
                    inOneLine(request.told().operator()),
                    inOneLine(request.told().reason()),
                    request.told().caller());
        }
    }

    /** Sanitizes user input so that it cannot forge another log line or another field of this one. */
    private static String inOneLine(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+", " ").replace('"', '\'');
    }

    /** Adds a resolution to the timeline once its final record has been applied. */
    void note(LogRecord record, ApplyResult result, CompactTimeline timeline, long now) {
        Request.Resolve request = waiting.get(record);
        if (request != null
                && result instanceof ApplyResult.Known
                && !(record instanceof LogRecord.HeuristicReported)) {
            Group.Resolution told = request.told();
            timeline.add(
                    now,
                    Timeline.Type.RESOLVED,
                    told.participant(),
                    told.outcome() + " by " + told.operator() + ": " + told.reason());
        }
    }

    /**
     * Completes the request that is waiting for this record, if any.
     *
     * @return the request if it needs a second step and must be handled again, otherwise null
     */
    Request.@Nullable Resolve applied(LogRecord record, ApplyResult result) {
        Request.Resolve request = waiting.remove(record);
        if (request == null) {
            return null;
        }
        if (result instanceof ApplyResult.Known && record instanceof LogRecord.HeuristicReported) {
            return request;
        }
        request.answer()
                .complete(
                        result instanceof ApplyResult.Known
                                ? answers.shown(request.id())
                                : LeaderAnswer.Plain.LEADER_CHANGED);
        return null;
    }

    void abandon() {
        waiting.values().forEach(request -> request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED));
        waiting.clear();
    }
}
