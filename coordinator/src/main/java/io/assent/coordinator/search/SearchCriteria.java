package io.assent.coordinator.search;

import io.assent.coordinator.leader.AbortCause;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The criteria of a transaction search. A null criterion matches every transaction.
 *
 * @param id a text that the ID must contain
 * @param attention the kinds of problem, one of which the transaction must have
 * @param participant the id of a participant that must have a branch
 * @param cause the {@link AbortCause} of the transaction
 * @param labels the labels that must all be present, each as {@code key:value}, {@code key=value} or only its value
 * @param from the earliest begin time, inclusive, in epoch milliseconds
 * @param to the latest begin time, exclusive, in epoch milliseconds
 * @param olderThan the minimum age in milliseconds
 * @param limit the maximum number of results
 * @param after the position at which the previous page ended
 */
record SearchCriteria(
        @Nullable String id,
        Transaction.@Nullable State state,
        @Nullable Outcome outcome,
        @Nullable Set<Attention.Code> attention,
        @Nullable Protocol protocol,
        @Nullable String participant,
        @Nullable String name,
        @Nullable String initiator,
        @Nullable String cause,
        List<String> labels,
        long from,
        long to,
        long olderThan,
        int limit,
        @Nullable Position after) {

    /** Applies the criteria that can be checked without building the transaction's view. */
    boolean mayMatch(ListedTransaction listed, long now) {
        return (protocol == null || listed.id().protocol() == protocol)
                && listed.bornAt() >= from
                && listed.bornAt() < to
                && now - listed.bornAt() >= olderThan
                && (id == null || listed.id().toString().contains(id));
    }

    /** Returns the latest begin time that a matching transaction can have. */
    long latest(long now) {
        long before = Math.min(to, now - olderThan + 1) - 1;
        return after == null ? before : Math.min(before, after.bornAt());
    }

    boolean match(Transaction transaction) {
        Transaction.Description description = transaction.description();
        return (state == null || transaction.state() == state)
                && (outcome == null || transaction.outcome() == outcome)
                && (name == null || Objects.equals(description.name(), name))
                && (initiator == null || Objects.equals(description.initiator(), initiator))
                && (cause == null || hasCause(transaction))
                && (labels.isEmpty() || hasLabels(description.labels()))
                && (participant == null || hasParticipant(transaction));
    }

    /** An aborted transaction may be known only from a heuristic outcome, and then has no branches. */
    private boolean hasParticipant(Transaction transaction) {
        return transaction.branches().stream()
                        .anyMatch(branch -> branch.participant().equals(participant))
                || transaction.heuristics().stream()
                        .anyMatch(heuristic -> heuristic.participant().equals(participant));
    }

    private boolean hasCause(Transaction transaction) {
        return transaction.reason() != null
                && AbortCause.of(transaction.reason(), transaction).equals(cause);
    }

    private boolean hasLabels(@Nullable Map<String, String> known) {
        return known != null
                && labels.stream()
                        .allMatch(text -> known.entrySet().stream()
                                .anyMatch(label -> describes(text, label.getKey(), label.getValue())));
    }

    /** Compares without splitting the text, because a key or a value may itself contain a separator. */
    private static boolean describes(String text, String key, String value) {
        return text.equals(value)
                || (text.length() == key.length() + 1 + value.length()
                        && text.startsWith(key)
                        && text.endsWith(value)
                        && ":=".indexOf(text.charAt(key.length())) >= 0);
    }

    boolean match(@Nullable Attention found) {
        return attention == null || (found != null && attention.contains(found.code()));
    }

    /** Returns whether a finished transaction can match. */
    boolean canMatchFinished() {
        boolean ended = state == null || state == Transaction.State.COMMITTED || state == Transaction.State.ABORTED;
        return attention == null && ended;
    }
}
