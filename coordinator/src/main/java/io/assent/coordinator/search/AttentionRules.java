package io.assent.coordinator.search;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.Branch;
import io.assent.coordinator.search.Attention.Code;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.state.HeuristicOutcome;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which transactions of a group need an operator's attention, and describes the problem and the remedy.
 *
 * <p>A transaction that is progressing normally never needs attention, regardless of load. An outstanding response
 * therefore counts as a problem only after a grace period.
 */
final class AttentionRules {

    /** The grace period for an outstanding response when a problem is known. */
    private static final long GRACE_MILLIS = 5_000;

    private final long now;
    private final Map<String, String> endpointProblems;
    private final List<Log.Replica> replicas;
    private final Set<String> unreachableNodes;

    /**
     * Creates the rules for one evaluation of a group.
     *
     * @param now the current time in epoch milliseconds
     * @param endpointProblems the current problems of endpoints, by URL
     * @param replicas the group's replicas as seen by this node
     * @param unreachableNodes the nodes that have just failed to respond to this node
     */
    AttentionRules(
            long now, Map<String, String> endpointProblems, List<Log.Replica> replicas, Set<String> unreachableNodes) {
        this.now = now;
        this.endpointProblems = endpointProblems;
        this.replicas = replicas;
        this.unreachableNodes = unreachableNodes;
    }

    /** Returns the problem of a transaction, or null if it needs no attention. */
    @Nullable
    Attention of(Situation situation) {
        if (!situation.heuristics().isEmpty()) {
            return heuristic(situation, situation.heuristics().getFirst());
        }
        return switch (situation.waitsFor()) {
            case NOBODY -> null;
            case VOTES, OUTCOME, ACKNOWLEDGEMENTS -> ofBranches(situation);
            case ROLLBACKS ->
                outstandingBranches(situation).stream()
                        .findFirst()
                        .map(branch -> missingRollback(situation, branch))
                        .orElse(null);
            case LOG -> ofLog(situation);
            case ACCEPTORS -> hasWaited(situation, GRACE_MILLIS) ? ofAcceptors(situation) : null;
            case LEADER ->
                noQuorum(
                        situation,
                        "has no leader",
                        nodesMatching(replica -> unreachableNodes.contains(replica.node())));
        };
    }

    private boolean hasWaited(Situation situation, long millis) {
        return situation.since() != 0 && now - situation.since() >= millis;
    }

    private boolean isPastDeadline(Transaction transaction) {
        return transaction.outcome() == null && transaction.deadline() != 0 && now > transaction.deadline();
    }

    // Participants

    private @Nullable Attention ofBranches(Situation situation) {
        boolean votes = situation.waitsFor() != Situation.Waits.ACKNOWLEDGEMENTS;
        List<Branch> outstandingBranches = outstandingBranches(situation);
        Optional<Branch> forgottenBranch =
                outstandingBranches.stream().filter(Branch::isForgotten).findFirst();
        if (forgottenBranch.isPresent()) {
            return forgotten(situation, forgottenBranch.get(), votes);
        }
        Optional<Branch> failing = outstandingBranches.stream()
                .filter(branch -> currentError(branch) != null)
                .findFirst();
        if (failing.isPresent() && hasWaited(situation, GRACE_MILLIS)) {
            return missingResponse(situation, failing.get(), outstandingBranches.size() - 1, votes);
        }
        boolean slow = votes ? isPastDeadline(situation.transaction()) : hasWaited(situation, Situation.SLOW_MILLIS);
        return slow && !outstandingBranches.isEmpty() ? slow(situation, outstandingBranches.getFirst()) : null;
    }

    /** Returns the branches whose vote or acknowledgement is outstanding. */
    static List<Branch> outstandingBranches(Situation situation) {
        return switch (situation.waitsFor()) {
            case VOTES, OUTCOME ->
                situation.transaction().branches().stream()
                        .filter(branch -> branch.vote() == null)
                        .toList();
            case ACKNOWLEDGEMENTS ->
                situation.transaction().branches().stream()
                        .filter(Branch::isInDoubt)
                        // List PREPARED first: during pre-commit, the transaction is waiting only for those.
                        .sorted(Comparator.comparing(Branch::state))
                        .toList();
            case ROLLBACKS ->
                situation.transaction().branches().stream()
                        .filter(Branch::awaitsRollback)
                        .toList();
            case NOBODY, LOG, ACCEPTORS, LEADER -> List.of();
        };
    }

    /** Returns the current problem of the branch's endpoint, or else the branch's last delivery error, or null. */
    private @Nullable String currentError(Branch branch) {
        String problem = branch.endpoint() == null ? null : endpointProblems.get(branch.endpoint());
        return problem == null ? branch.lastError() : problem;
    }

    private Attention missingResponse(Situation situation, Branch branch, int others, boolean votes) {
        String also = others == 0
                ? ""
                : " " + others + " more " + (others == 1 ? "branch has" : "branches have") + " not responded either.";
        String check = "Check that " + branch.participant() + " is running and that the coordinators can reach it at "
                + branch.endpoint() + ". ";
        return new Attention(
                votes ? Code.WAITS_FOR_VOTE : Code.WAITS_FOR_ACK,
                situation.since(),
                branch.participant(),
                branch.participant()
                        + (votes ? " has not voted. " : " has not acknowledged the commit. ")
                        + currentError(branch)
                        + also,
                check
                        + (votes
                                ? endOfVoting(situation)
                                : "The coordinator retries the commit until it is acknowledged. If the"
                                        + " participant has a new URL, route the old one to it. If the"
                                        + " participant is permanently lost, commit its branch with"
                                        + " \"assent prepared-branches\". Apply changes manually only if its database has lost them. "
                                        + resolutionAdvice(situation.transaction())));
    }

    private Attention missingRollback(Situation situation, Branch branch) {
        String participant = branch.participant();
        String error = currentError(branch);
        return new Attention(
                Code.WAITS_FOR_ROLLBACK,
                situation.since(),
                participant,
                participant + " has not confirmed its rollback. If its branch is prepared, it still holds its locks."
                        + (error == null ? "" : " " + error),
                "Start " + participant + " with the same database, or roll back its branch with"
                        + " \"assent prepared-branches\". This report ends when " + branch.endpoint()
                        + " or its fallback responds. If neither"
                        + " will, check that the database no longer lists the branch. "
                        + resolutionAdvice(situation.transaction()));
    }

    private static String endOfVoting(Situation situation) {
        long deadline = situation.transaction().deadline();
        return situation.waitsFor() == Situation.Waits.OUTCOME
                ? "Only this participant knows whether the transaction committed. The coordinator retries"
                        + " until it responds."
                : "Without its vote, the transaction aborts"
                        + (deadline == 0 ? " at its deadline." : " at " + Instant.ofEpochMilli(deadline) + ".")
                        + " An operator can abort it sooner.";
    }

    private static Attention forgotten(Situation situation, Branch branch, boolean votes) {
        String participant = branch.participant();
        return votes
                ? new Attention(
                        Code.EXPIRED,
                        situation.since(),
                        participant,
                        participant
                                + " responded with EXPIRED: it no longer has a record of this undecided transaction.",
                        "The transaction aborts at its deadline. Check whether the database of " + participant
                                + " was restored to an earlier state or belongs to another cluster.")
                : new Attention(
                        Code.FORGOTTEN_BY_PARTICIPANT,
                        situation.since(),
                        participant,
                        participant
                                + " responded with EXPIRED: it no longer has a record of this committed transaction.",
                        "Check whether this transaction's changes are present in " + participant
                                + " and apply any missing ones manually. Its database may have been restored to"
                                + " an earlier state. "
                                + resolutionAdvice(situation.transaction()));
    }

    private static Attention heuristic(Situation situation, HeuristicOutcome heuristic) {
        String participant = heuristic.participant();
        String action = switch (heuristic.kind()) {
            case COMMIT -> " committed its branch heuristically";
            case ROLLBACK -> " rolled back its branch heuristically";
            case MIXED -> " committed part of its branch and rolled back the rest";
            case HAZARD -> " cannot determine the outcome of its branch";
        };
        Transaction transaction = situation.transaction();
        boolean committed = transaction.outcome() == Outcome.COMMITTED;
        Optional<Transaction.Resolution> resolution = transaction.resolutionOf(participant);
        if (committed && heuristic.kind() == HeuristicKind.COMMIT && resolution.isPresent()) {
            return commitAfterResolution(transaction, resolution.get());
        }
        if (heuristic.kind() == (committed ? HeuristicKind.COMMIT : HeuristicKind.ROLLBACK)) {
            return bothOutcomes(transaction, participant, committed ? Outcome.ABORTED : Outcome.COMMITTED);
        }
        return new Attention(
                Code.HEURISTIC,
                transaction.decidedAt(),
                participant,
                participant + action + ". The transaction's outcome is " + transaction.outcome() + ".",
                "Compare the data of " + participant
                        + " with the outcome and correct it manually. The outcome is final. Check the other"
                        + " participants too, in case the coordinators have lost a decision. "
                        + resolutionAdvice(transaction));
    }

    private static Attention commitAfterResolution(Transaction transaction, Transaction.Resolution resolution) {
        return new Attention(
                Code.HEURISTIC,
                resolution.at(),
                resolution.participant(),
                resolution.participant() + " has committed its branch itself, although " + resolution.authors()
                        + " resolved it as " + resolution.outcome() + ".",
                "If its work was also applied or compensated manually, undo that correction. "
                        + resolutionAdvice(transaction));
    }

    /** Describes a branch that agrees with the outcome, but whose service was told the other one too. */
    private static Attention bothOutcomes(Transaction transaction, String participant, Outcome other) {
        return new Attention(
                Code.HEURISTIC,
                transaction.decidedAt(),
                participant,
                "The transaction's outcome is " + transaction.outcome() + ", and the branch of " + participant
                        + " agrees. However, " + participant + " was also told " + other + ".",
                "The initiator and other participants may have acted on " + other
                        + ", so compare their data and correct it manually. "
                        + resolutionAdvice(transaction));
    }

    private static String resolutionAdvice(Transaction transaction) {
        return "Then record the branch's actual outcome with \"assent transactions resolve\" or POST /v1/transactions/"
                + transaction.id() + "/resolution.";
    }

    private Attention slow(Situation situation, Branch slowest) {
        return new Attention(
                Code.SLOW,
                situation.since(),
                slowest.participant(),
                slowest.participant()
                        + " has not responded for a long time, although its endpoint has no known problem.",
                "Check " + slowest.participant() + " at " + slowest.endpoint()
                        + ". It may be waiting for a database lock or be overloaded.");
    }

    // Coordinators

    private @Nullable Attention ofLog(Situation situation) {
        List<String> unresponsive = nodesMatching(replica -> replica.role() == Log.Role.UNKNOWN);
        if (hasWaited(situation, GRACE_MILLIS)
                && unresponsive.size() * 2 >= replicas.size()
                && !unresponsive.isEmpty()) {
            return noQuorum(situation, "has no majority", unresponsive);
        }
        return hasWaited(situation, Situation.SLOW_MILLIS)
                ? new Attention(
                        Code.SLOW,
                        situation.since(),
                        null,
                        "The log of group " + situation.transaction().id().group()
                                + " is taking a long time to commit an entry for this transaction.",
                        "Check the coordinators' disks and their logs for Raft errors."
                                + " /actuator/health/cluster reports whether there is enough free disk space.")
                : null;
    }

    private List<String> nodesMatching(Predicate<Log.Replica> unresponsive) {
        return replicas.stream().filter(unresponsive).map(Log.Replica::node).toList();
    }

    private Attention noQuorum(Situation situation, String what, List<String> unresponsive) {
        List<String> all = replicas.stream().map(Log.Replica::node).toList();
        return new Attention(
                Code.NO_QUORUM,
                situation.since(),
                null,
                "Group " + situation.transaction().id().group() + " " + what + ". It requires a majority of "
                        + String.join(", ", all) + ".",
                restartAdvice(unresponsive));
    }

    private Attention ofAcceptors(Situation situation) {
        List<String> unresponsive =
                situation.silent().stream().map(this::nodeOf).toList();
        return new Attention(
                Code.WAITS_FOR_ACCEPTORS,
                situation.since(),
                null,
                "A majority of the acceptors has not responded."
                        + (unresponsive.isEmpty() ? "" : " No response from: " + String.join(", ", unresponsive) + "."),
                restartAdvice(unresponsive));
    }

    private String nodeOf(String id) {
        return replicas.stream()
                .filter(replica -> Objects.equals(replica.id(), id))
                .map(Log.Replica::node)
                .findFirst()
                .orElse(id);
    }

    private static String restartAdvice(List<String> unreachableNodes) {
        String which = unreachableNodes.isEmpty()
                ? "Start the coordinators that GET /v1/cluster reports as DOWN"
                : "Start " + String.join(", ", unreachableNodes) + " or restore network connectivity";
        return which
                + ". The transaction then resumes automatically. If a majority of the nodes has lost its data, run \"assent backup create --allow-local\" and restore that backup instead.";
    }
}
