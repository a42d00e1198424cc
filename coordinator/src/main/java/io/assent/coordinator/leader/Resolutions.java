package io.assent.coordinator.leader;

import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What operators have told of branches, until the log has it. Used by the loop only; there are no more than records
 * under way.
 */
final class Resolutions {

    /** A name of its own, so that it can be kept in a place of its own. */
    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final IdentityHashMap<LogRecord, Request.Resolve> waiting = new IdentityHashMap<>();
    private final StateAnswers answers;

    Resolutions(StateAnswers answers) {
        this.answers = answers;
    }

    void await(LogRecord record, Request.Resolve request) {
        waiting.put(record, request);
        if (!(record instanceof LogRecord.HeuristicReported)) { // That one is settled in a second step.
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

    /** A text of a user, which must not look like another line, or like another field of this one. */
    private static String inOneLine(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+", " ").replace('"', '\'');
    }

    /** Notes what an operator has told, when the log has it and nothing is left to be written. */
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

    /** Answers who waits for this record; returns a request that has a second step, to be handled again. */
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
