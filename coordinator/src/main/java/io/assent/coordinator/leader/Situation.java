package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;

/**
 * A transaction, and what keeps it from going on, for somebody who looks for what is stuck.
 *
 * @param transaction as everybody is shown it
 * @param waitsFor what has to come next
 * @param since since when it waits for that, milliseconds since 1970; 0 when it is not known
 * @param silent the replicas whose acceptors are asked and have not answered yet, by their id; as a rule none
 * @param heuristics what participants did of their own and nobody has resolved
 */
public record Situation(
        Transaction transaction, Waits waitsFor, long since, List<String> silent, List<HeuristicOutcome> heuristics) {

    /** How long an answer may be missing while nothing is known to be wrong. */
    public static final long SLOW_MILLIS = 30_000;

    /** What a transaction can wait for. */
    public enum Waits {
        /** Its initiator, or nothing any more. */
        NOBODY,
        /** Votes of branches. */
        VOTES,
        /** What the only branch did, which was left to decide. */
        OUTCOME,
        /** Branches that have to confirm the commit. */
        ACKNOWLEDGEMENTS,
        /** An entry of the log. */
        LOG,
        /** A majority of acceptors. */
        ACCEPTORS,
        /** That its group has a leader. */
        LEADER
    }

    public Situation {
        silent = List.copyOf(silent);
        heuristics = List.copyOf(heuristics);
    }

    /** As its leader sees it. */
    static Situation of(TransactionTable.Entry entry, long phaseSince) {
        CoordinatorRole role = entry.role();
        Waits waits = waits(role);
        return new Situation(
                entry.show(),
                waits,
                waits == Waits.ACKNOWLEDGEMENTS && role.decidedAt() != 0 ? role.decidedAt() : phaseSince,
                waits == Waits.ACCEPTORS
                        ? role.asked().stream()
                                .map(call -> call.replica())
                                .distinct()
                                .toList()
                        : List.of(),
                unresolved(role.progress().heuristics()));
    }

    private static Waits waits(CoordinatorRole role) {
        boolean byAcceptors = role.id().protocol().asksAcceptors();
        return switch (role.phase()) {
            case ADOPTING, DELEGATING, ABORT_DISPATCHED, RECORDING, COMMITTED -> Waits.LOG;
            case DECIDING -> byAcceptors ? Waits.ACCEPTORS : Waits.LOG;
            case PREPARING ->
                role.members().stream().anyMatch(member -> member.vote() == null) || !byAcceptors
                        ? Waits.VOTES
                        : Waits.ACCEPTORS;
            case DELEGATED -> Waits.OUTCOME;
            case PRE_COMMITTING, COMMITTING -> Waits.ACKNOWLEDGEMENTS;
            case ACTIVE, ABORTING, ABORTED, EXPIRED, DROPPED, DEPOSED -> Waits.NOBODY;
        };
    }

    /** One that has left the leader's table; what the log still has of it are heuristic outcomes. */
    public static Situation ended(Transaction shown, List<HeuristicOutcome> heuristics) {
        return new Situation(shown, Waits.NOBODY, shown.decidedAt(), List.of(), unresolved(heuristics));
    }

    /**
     * As the log knows it.
     *
     * @param led whether the group has a leader, which will take it over in a moment
     */
    public static Situation of(OpenTransaction open, boolean led) {
        Transaction shown = Transaction.of(open);

        Waits waits = switch (open.phase()) {
            case ENROLLED -> open.members() == null ? Waits.NOBODY : Waits.VOTES;
            case ONE_PHASE -> Waits.OUTCOME;
            case COMMITTED -> open.owing().isEmpty() ? Waits.NOBODY : Waits.ACKNOWLEDGEMENTS;
            case ABORTED -> Waits.NOBODY;
        };
        boolean unfinished = shown.outcome() == null || waits != Waits.NOBODY;
        return new Situation(
                shown,
                unfinished && !led ? Waits.LEADER : waits,
                open.decidedAt(),
                List.of(),
                unresolved(open.heuristics()));
    }

    private static List<HeuristicOutcome> unresolved(List<HeuristicOutcome> heuristics) {
        return heuristics.stream().filter(heuristic -> !heuristic.resolved()).toList();
    }
}
