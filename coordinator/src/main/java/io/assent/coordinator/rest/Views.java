package io.assent.coordinator.rest;

import io.assent.coordinator.leader.AbortCause;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.ResolutionView;
import io.assent.protocol.api.TransactionView;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts the runtime's transaction model to the response types of the API. */
public final class Views {

    /** The state that a read reports while the queried node cannot determine the actual state. */
    private static final String PENDING = "PENDING";

    private static final DateTimeFormatter INSTANT =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

    private Views() {}

    /** Returns the API representation of a transaction. */
    public static TransactionView of(Transaction transaction) {
        TransactionId id = transaction.id();
        Transaction.Description description = transaction.description();
        return new TransactionView(
                id.toString(),
                id.protocol().name(),
                transaction.state().name(),
                transaction.outcome() == null ? null : transaction.outcome().name(),
                reasonOf(transaction),
                transaction.heuristics().stream()
                        .map(h -> new HeuristicView(h.participant(), h.kind().name(), h.resolved() ? true : null))
                        .toList(),
                instant(transaction.deadline()),
                description.name(),
                description.labels() == null ? null : new TreeMap<>(description.labels()),
                description.initiator(),
                transaction.branches().stream()
                        .map(Views::of)
                        .sorted(Comparator.comparing(BranchView::participant))
                        .toList(),
                id.group(),
                transaction.term(),
                instant(transaction.createdAt()),
                instant(transaction.decidedAt()),
                instant(transaction.completedAt()),
                transaction.resolutions().isEmpty()
                        ? null
                        : transaction.resolutions().stream().map(Views::of).toList());
    }

    static ResolutionView of(Transaction.Resolution resolution) {
        return new ResolutionView(
                resolution.participant(),
                resolution.outcome().name(),
                resolution.operator(),
                resolution.requestedBy(),
                resolution.reason(),
                INSTANT.format(Instant.ofEpochMilli(resolution.at())));
    }

    /** Serializes a view to JSON, for responses that bypass the message converters. */
    public static String json(Object view) {
        return RestJson.STRICT.writeValueAsString(view);
    }

    static BranchView of(Transaction.Branch branch) {
        return new BranchView(
                branch.participant(),
                branch.endpoint(),
                branch.fallbackEndpoint(),
                branch.state().name(),
                branch.vote() == null ? null : branch.vote().name(),
                branch.attempts() == 0 ? null : branch.attempts(),
                branch.lastError());
    }

    /** Returns the API representation of an event that the given node recorded as the leader. */
    public static EventView of(Timeline.Event event, String node) {
        String at = INSTANT.format(Instant.ofEpochMilli(event.at()));
        return new EventView(at, node, event.type().name(), event.branch(), event.detail());
    }

    static @Nullable ReasonView reasonOf(Transaction transaction) {
        AbortReason reason = transaction.reason();
        return reason == null
                ? null
                : new ReasonView(
                        reason.code().name(), reason.branch(), messageOf(reason), AbortCause.of(reason, transaction));
    }

    /** Returns the reason's own message, or else explains a code that no client or participant has supplied. */
    private static @Nullable String messageOf(AbortReason reason) {
        if (reason.message() != null) {
            return reason.message();
        }
        return switch (reason.code()) {
            case TIMEOUT -> "The deadline passed before the transaction could be committed";
            case COORDINATOR_LOST -> "The leader that began the transaction was replaced, and no commit was recorded";
            case PRESUMED -> "No commit was recorded, and the cause of the abort is no longer known";
            default -> null;
        };
    }

    /** Returns the view of a transaction of which this node knows only the ID. */
    static TransactionView pending(TransactionId id) {
        return new TransactionView(
                id.toString(),
                id.protocol().name(),
                PENDING,
                null,
                null,
                List.of(),
                null,
                null,
                null,
                null,
                List.of(),
                id.group(),
                id.birthTerm(),
                null,
                null,
                null);
    }

    /** Formats epoch milliseconds as an ISO-8601 instant. Returns {@code null} for 0, which means unknown. */
    public static @Nullable String instant(long millis) {
        return millis == 0 ? null : INSTANT.format(Instant.ofEpochMilli(millis));
    }
}
