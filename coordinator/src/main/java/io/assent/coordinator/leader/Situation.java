package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;

/**
 * Describes a transaction and what it is waiting for, so that stuck transactions can be diagnosed.
 *
 * @param transaction the regular view of the transaction
 * @param waitsFor what must happen next
 * @param since when the wait began, in epoch milliseconds, or 0 if unknown
 * @param silent the ids of the replicas whose acceptors have not responded to a request yet; usually empty
 * @param heuristics the unresolved heuristic outcomes
 */
public record Situation(
        Transaction transaction, Waits waitsFor, long since, List<String> silent, List<HeuristicOutcome> heuristics) {

    /** How long a response may be outstanding, with no known cause, before the transaction counts as slow. */
    public static final long SLOW_MILLIS = 30_000;

    /** The condition that a transaction is waiting for. */
    public enum Waits {
        /** The transaction is waiting only for its initiator, or has finished. */
        NOBODY,
        /** Branches have yet to vote. */
        VOTES,
        /** The only branch has yet to report the outcome of its one-phase commit. */
        OUTCOME,
        /** Branches have yet to acknowledge the commit. */
        ACKNOWLEDGEMENTS,
        /** Branches have yet to confirm their rollback, although the transaction has ended. */
        ROLLBACKS,
        /** A log record has yet to be applied. */
        LOG,
        /** A majority of acceptors has yet to respond. */
        ACCEPTORS,
        /** The group has no leader. */
        LEADER
    }

    public Situation {
        silent = List.copyOf(silent);
        heuristics = List.copyOf(heuristics);
    }

    /** Describes a transaction in the leader's table. */
    static Situation of(TransactionEntry entry, long phaseSince) {
        CoordinatorRole role = entry.role();
        Waits waits = waitReason(role);
        return new Situation(
                entry.toView(),
                waits,
                waits == Waits.ACKNOWLEDGEMENTS && role.decidedAt() != 0 ? role.decidedAt() : phaseSince,
                waits == Waits.ACCEPTORS
                        ? role.pendingRequests().stream()
                                .map(call -> call.replica())
                                .distinct()
                                .toList()
                        : List.of(),
                unresolved(role.progress().heuristics()));
    }

    private static Waits waitReason(CoordinatorRole role) {
        boolean usesAcceptors = role.id().protocol().asksAcceptors();
        return switch (role.phase()) {
            case ADOPTING, DELEGATING, ABORT_DISPATCHED, RECORDING, COMMITTED -> Waits.LOG;
            case DECIDING -> usesAcceptors ? Waits.ACCEPTORS : Waits.LOG;
            case PREPARING ->
                role.members().stream().anyMatch(member -> member.vote() == null) || !usesAcceptors
                        ? Waits.VOTES
                        : Waits.ACCEPTORS;
            case DELEGATED -> Waits.OUTCOME;
            case PRE_COMMITTING, COMMITTING -> Waits.ACKNOWLEDGEMENTS;
            case ACTIVE, ABORTING, ABORTED, EXPIRED, DROPPED, DEPOSED -> Waits.NOBODY;
        };
    }

    /** Describes one of the {@link UnconfirmedAborts}. */
    static Situation ofUnconfirmedAbort(Transaction view) {
        return new Situation(view, Waits.ROLLBACKS, view.decidedAt(), List.of(), List.of());
    }

    /** Describes a transaction that has left the leader's table. Only heuristic outcomes can still be open. */
    public static Situation ended(Transaction view, List<HeuristicOutcome> heuristics) {
        return new Situation(view, Waits.NOBODY, view.decidedAt(), List.of(), unresolved(heuristics));
    }

    /**
     * Describes a transaction from its replicated state.
     *
     * @param hasLeader whether the group has a leader, which will adopt the transaction shortly
     */
    public static Situation of(OpenTransaction open, Transaction view, boolean hasLeader) {
        Waits waits = switch (open.phase()) {
            case ENROLLED -> open.members() == null ? Waits.NOBODY : Waits.VOTES;
            case ONE_PHASE -> Waits.OUTCOME;
            case COMMITTED -> open.unacknowledgedMembers().isEmpty() ? Waits.NOBODY : Waits.ACKNOWLEDGEMENTS;
            case ABORTED -> Waits.NOBODY;
        };
        boolean unfinished = view.outcome() == null || waits != Waits.NOBODY;
        return new Situation(
                view,
                unfinished && !hasLeader ? Waits.LEADER : waits,
                open.decidedAt(),
                List.of(),
                unresolved(open.heuristics()));
    }

    private static List<HeuristicOutcome> unresolved(List<HeuristicOutcome> heuristics) {
        return heuristics.stream().filter(heuristic -> !heuristic.resolved()).toList();
    }
}
