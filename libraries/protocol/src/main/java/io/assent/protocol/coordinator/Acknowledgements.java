package io.assent.protocol.coordinator;

import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the acknowledgements and heuristic outcomes that participants report after the decision.
 *
 * @param acknowledged the participants that have replied to COMMIT or ABORT, or for which an operator has done so
 * @param heuristics the heuristic outcomes that have been reported
 * @param heuristicsLogged the number of heuristic outcomes that have been applied to the log
 */
public record Acknowledgements(List<String> acknowledged, List<HeuristicOutcome> heuristics, int heuristicsLogged) {

    /** The initial value, with no acknowledgements and no heuristic outcomes. */
    public static final Acknowledgements NONE = new Acknowledgements(List.of(), List.of(), 0);

    public Acknowledgements {
        acknowledged = List.copyOf(acknowledged);
        heuristics = List.copyOf(heuristics);
    }

    /** Restores the progress that an earlier leader recorded in the log. */
    public static Acknowledgements of(OpenTransaction logged) {
        return new Acknowledgements(
                logged.acknowledged(), logged.heuristics(), logged.heuristics().size());
    }

    /** Returns whether all heuristic outcomes have been applied to the log. */
    public boolean isLogged() {
        return heuristicsLogged >= heuristics.size();
    }

    /** Returns a copy that includes the participant's acknowledgement. */
    public Acknowledgements withAcknowledged(String participant) {
        List<String> all = new ArrayList<>(acknowledged);
        all.add(participant);
        return new Acknowledgements(all, heuristics, heuristicsLogged);
    }

    /** Returns a copy that has the heuristic outcome in place of any earlier one of its branch. */
    public Acknowledgements withHeuristic(HeuristicOutcome heuristic) {
        List<HeuristicOutcome> all = new ArrayList<>(heuristics);
        all.removeIf(earlier -> earlier.participant().equals(heuristic.participant()));
        all.add(heuristic);
        return new Acknowledgements(acknowledged, all, heuristicsLogged);
    }

    /** Returns the heuristic outcome that the participant reported, or null if there is none. */
    @Nullable
    HeuristicOutcome findHeuristic(String participant) {
        return heuristics.stream()
                .filter(heuristic -> heuristic.participant().equals(participant))
                .findFirst()
                .orElse(null);
    }

    /** Returns the progress after the record was applied. Only the resolution of a heuristic outcome changes it. */
    public Acknowledgements after(LogRecord.OfTransaction record) {
        if (!(record instanceof LogRecord.HeuristicResolved r)) {
            return this;
        }
        List<HeuristicOutcome> all = heuristics.stream()
                .map(h -> new HeuristicOutcome(
                        h.participant(),
                        h.kind(),
                        h.resolved() || h.participant().equals(r.participant())))
                .toList();
        return new Acknowledgements(acknowledged, all, heuristicsLogged);
    }

    /**
     * Returns whether the record contains all acknowledgements received so far, as opposed to a single one that an
     * operator supplied.
     */
    public boolean areAllContainedIn(LogRecord.OfTransaction record) {
        return record instanceof LogRecord.Acknowledged r && r.participants().containsAll(acknowledged);
    }

    /**
     * Returns a copy in which one more heuristic outcome counts as logged. One that the leader has written without the
     * role (L14) is added, and ends the wait for its branch. As in the log, it replaces a resolved one of another kind
     * (L18).
     */
    public Acknowledgements withLogged(LogRecord.HeuristicReported record, CoordinatorRole role) {
        String participant = record.participant();
        HeuristicOutcome known = findHeuristic(participant);
        Acknowledgements next = known == null || (known.resolved() && known.kind() != record.kind())
                ? withHeuristic(new HeuristicOutcome(participant, record.kind(), false))
                : this;
        boolean waiting = role.phase() == Phase.COMMITTING || role.phase() == Phase.ABORTING;
        if (waiting && role.member(participant).isPresent() && !acknowledged.contains(participant)) {
            next = next.withAcknowledged(participant);
        }
        return new Acknowledgements(
                next.acknowledged, next.heuristics, Math.min(heuristicsLogged + 1, next.heuristics.size()));
    }
}
