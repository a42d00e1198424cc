package io.assent.benchmarks.scaling;

import io.assent.protocol.Outcome;
import io.assent.protocol.message.MessageForm;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Compares the outcomes that initiators received with the decisions that their participants received. Thread-safe. */
final class OutcomeAudit {

    private record Decision(String transaction, String branch, Outcome outcome) {}

    private final List<String> branches;
    private final Map<String, Outcome> reported = new ConcurrentHashMap<>();
    private final Set<Decision> delivered = ConcurrentHashMap.newKeySet();

    /** Creates an audit of transactions that each have all of the given branches. */
    OutcomeAudit(List<String> branches) {
        this.branches = List.copyOf(branches);
    }

    /** Records the outcome that an initiator received. */
    void recordOutcome(String transaction, Outcome outcome) {
        reported.put(transaction, outcome);
    }

    /** Records a message that a participant received. */
    void recordMessage(MessageForm message) {
        String transaction = String.valueOf(message.transaction());
        String branch = String.valueOf(message.branch());
        switch (String.valueOf(message.type())) {
            case "COMMIT" -> delivered.add(new Decision(transaction, branch, Outcome.COMMITTED));
            case "ABORT" -> delivered.add(new Decision(transaction, branch, Outcome.ABORTED));
            default -> {}
        }
    }

    /** Returns the transactions whose initiator received the given outcome. */
    List<String> reportedAs(Outcome outcome) {
        return reported.keySet().stream()
                .filter(transaction -> reported.get(transaction) == outcome)
                .toList();
    }

    /**
     * Counts the transactions that were reported as committed, or that any branch committed, although not every branch
     * received COMMIT or somebody received the opposite outcome.
     */
    long countSplit() {
        return Stream.concat(delivered.stream().map(Decision::transaction), reported.keySet().stream())
                .distinct()
                .filter(this::isSplit)
                .count();
    }

    private boolean isSplit(String transaction) {
        long commits = countDelivered(transaction, Outcome.COMMITTED);
        boolean committed = commits > 0 || reported.get(transaction) == Outcome.COMMITTED;
        boolean aborted =
                countDelivered(transaction, Outcome.ABORTED) > 0 || reported.get(transaction) == Outcome.ABORTED;
        return committed && (aborted || commits < branches.size());
    }

    private long countDelivered(String transaction, Outcome outcome) {
        return branches.stream()
                .filter(branch -> delivered.contains(new Decision(transaction, branch, outcome)))
                .count();
    }
}
