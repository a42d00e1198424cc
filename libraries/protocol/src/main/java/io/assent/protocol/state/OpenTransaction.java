package io.assent.protocol.state;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a transaction that has records in the log and is not finished yet.
 *
 * @param phase the transaction's progress according to the log
 * @param owner the term whose leader is allowed to decide the transaction
 * @param members the frozen member list, or null if it is unknown; includes the votes once the transaction is committed
 * @param enlisted the branches that a commit request must list; empty once the members are frozen
 * @param createdAt the begin time in epoch milliseconds, or 0 if the log does not contain it
 * @param deadline the deadline in epoch milliseconds, or 0 if the log does not contain it
 * @param decidedAt the decision time in epoch milliseconds, or 0 while undecided
 * @param acknowledged the participants that have acknowledged the commit
 * @param heuristics the heuristic outcomes that participants have reported
 */
public record OpenTransaction(
        TransactionId id,
        Phase phase,
        long owner,
        @Nullable List<Member> members,
        List<Member> enlisted,
        long createdAt,
        long deadline,
        long decidedAt,
        List<String> acknowledged,
        List<HeuristicOutcome> heuristics) {

    /** The progress of a transaction according to the log. */
    public enum Phase {
        /** The transaction is registered but undecided. */
        ENROLLED(0),
        /** The decision is delegated to the only member, which alone knows the outcome. */
        ONE_PHASE(1),
        /** The transaction is committed, but a YES voter has not acknowledged or a heuristic outcome is unresolved. */
        COMMITTED(2),
        /** The transaction is aborted and has an unresolved heuristic outcome. */
        ABORTED(3);

        private final int code;

        Phase(int code) {
            this.code = code;
        }

        /** Returns the stable code that represents this phase in snapshots. */
        public int code() {
            return code;
        }

        static Phase ofCode(int code) {
            return switch (code) {
                case 0 -> ENROLLED;
                case 1 -> ONE_PHASE;
                case 2 -> COMMITTED;
                case 3 -> ABORTED;
                default -> throw new IllegalArgumentException("Unknown phase code: " + code);
            };
        }
    }

    public OpenTransaction {
        members = members == null ? null : List.copyOf(members);
        enlisted = phase == Phase.ENROLLED && members == null ? List.copyOf(enlisted) : List.of();
        acknowledged = List.copyOf(acknowledged);
        heuristics = List.copyOf(heuristics);
    }

    /**
     * Creates an enrolled transaction whose members are not known yet.
     *
     * @param owner the term of the leader that wrote the record
     */
    static OpenTransaction begin(TransactionId id, long owner, long createdAt, long deadline) {
        return new OpenTransaction(
                id, Phase.ENROLLED, owner, null, List.of(), createdAt, deadline, 0, List.of(), List.of());
    }

    /**
     * Reopens a finished transaction so that a heuristic outcome can be attached to it. A transaction without a stored
     * outcome is reopened as aborted, because a committed one would have a record.
     *
     * @param owner the term of the leader that wrote the record
     */
    static OpenTransaction reopen(TransactionId id, long owner, TransactionStatus.@Nullable Finished outcome) {
        OpenTransaction initial = begin(id, owner, 0, 0);
        if (outcome == null || outcome.outcome() == Outcome.ABORTED) {
            return initial.withPhase(Phase.ABORTED, null, 0);
        }
        List<Member> members = outcome.members().stream()
                .map(m -> Member.of(m.participant(), "").withVote(m.vote()))
                .toList();
        return initial.withPhase(Phase.COMMITTED, members, 0)
                .withAcknowledged(members.stream().map(Member::participant).toList());
    }

    /** Returns whether the outcome is decided. */
    public boolean isTerminal() {
        return phase == Phase.COMMITTED || phase == Phase.ABORTED;
    }

    /** Returns the result of applying a record that leaves this transaction unchanged (G5). */
    public ApplyResult unchangedResult() {
        return switch (phase) {
            case COMMITTED -> Known.COMMITTED;
            case ABORTED -> Known.ABORTED;
            case ONE_PHASE -> Known.ONE_PHASE;
            case ENROLLED -> new ApplyResult.OwnedBy(owner);
        };
    }

    /** Returns the YES voters that have not acknowledged the commit. Empty unless the transaction is committed. */
    public List<Member> unacknowledgedMembers() {
        if (phase != Phase.COMMITTED || members == null) {
            return List.of();
        }
        return members.stream()
                .filter(m -> m.vote() == Vote.YES && !acknowledged.contains(m.participant()))
                .toList();
    }

    /** Returns whether a branch has yet to acknowledge the commit, or has an unresolved heuristic outcome. */
    public boolean waitsFor(String participant) {
        return unacknowledgedMembers().stream().anyMatch(m -> m.participant().equals(participant))
                || heuristics.stream()
                        .anyMatch(h -> !h.resolved() && h.participant().equals(participant));
    }

    /**
     * Returns the deadline that a leader should use when it adopts this transaction.
     *
     * <p>The stored deadline comes from another node's clock. If that clock was hours ahead, participants would hold
     * their locks for hours. The remaining time is therefore capped at the original timeout, which is reliable because
     * the begin time and the deadline come from the same clock.
     *
     * @param now the current time on the adopting leader's clock
     */
    public long deadlineAt(long now) {
        return deadline == 0 ? now : Math.min(deadline, now + (deadline - createdAt));
    }

    boolean isFinished() {
        return isTerminal()
                && unacknowledgedMembers().isEmpty()
                && heuristics.stream().allMatch(HeuristicOutcome::resolved);
    }

    OpenTransaction withPhase(Phase newPhase, @Nullable List<Member> newMembers, long at) {
        return new OpenTransaction(
                id, newPhase, owner, newMembers, enlisted, createdAt, deadline, at, acknowledged, heuristics);
    }

    /**
     * Adds the branches. A participant that enlists again can add a token but never change it, so the entry with a
     * token is kept, whichever record is applied first (G4).
     */
    OpenTransaction withEnlisted(List<Member> branches) {
        Map<String, Member> all = new TreeMap<>();
        Stream.concat(enlisted.stream(), branches.stream())
                .forEach(m -> all.merge(m.participant(), m, (first, next) -> first.token() == null ? next : first));
        return new OpenTransaction(
                id,
                phase,
                owner,
                members,
                List.copyOf(all.values()),
                createdAt,
                deadline,
                decidedAt,
                acknowledged,
                heuristics);
    }

    OpenTransaction withOwner(long newOwner) {
        return new OpenTransaction(
                id, phase, newOwner, members, enlisted, createdAt, deadline, decidedAt, acknowledged, heuristics);
    }

    OpenTransaction withAcknowledged(List<String> participants) {
        List<String> all = Stream.concat(acknowledged.stream(), participants.stream())
                .distinct()
                .sorted()
                .toList();
        return new OpenTransaction(
                id, phase, owner, members, enlisted, createdAt, deadline, decidedAt, all, heuristics);
    }

    OpenTransaction withHeuristic(HeuristicOutcome heuristic) {
        List<HeuristicOutcome> all = Stream.concat(
                        heuristics.stream().filter(h -> !h.participant().equals(heuristic.participant())),
                        Stream.of(heuristic))
                .toList();
        return new OpenTransaction(
                id, phase, owner, members, enlisted, createdAt, deadline, decidedAt, acknowledged, all);
    }
}
