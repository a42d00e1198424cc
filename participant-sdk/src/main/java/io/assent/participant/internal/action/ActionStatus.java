package io.assent.participant.internal.action;

import io.assent.participant.internal.action.journal.ActionJournal.Backlog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * The contents of the action journal at the last successful scan. All instances of a participant share the journal, so
 * the figures cover the actions of all of them.
 *
 * @param unknownHandlers the handler names in the journal for which this instance has no bean
 * @param paused whether this instance is configured not to confirm or cancel actions
 * @param error why the figures are not current, or null if they are
 */
public record ActionStatus(
        List<Backlog> backlogs,
        List<String> unknownHandlers,
        boolean paused,
        @Nullable String error) {

    static final ActionStatus NOT_SCANNED =
            new ActionStatus(List.of(), List.of(), false, "The journal has not been scanned yet");

    ActionStatus withError(Throwable failure) {
        return new ActionStatus(
                backlogs,
                unknownHandlers,
                paused,
                NestedExceptionUtils.getMostSpecificCause(failure).toString());
    }

    /** Combines the statuses of two journals. */
    public ActionStatus plus(ActionStatus other) {
        return new ActionStatus(
                Stream.concat(backlogs.stream(), other.backlogs.stream()).toList(),
                Stream.concat(unknownHandlers.stream(), other.unknownHandlers.stream())
                        .distinct()
                        .toList(),
                paused || other.paused,
                error != null ? error : other.error);
    }

    /** Returns the number of actions that wait for their transaction's outcome, or to be confirmed or cancelled. */
    public long pending() {
        return backlogs.stream().mapToLong(Backlog::pending).sum();
    }

    /**
     * Returns the number of pending actions for which an attempt to confirm or cancel has failed, because the handler
     * has thrown or this release cannot read the action.
     */
    public long retrying() {
        return backlogs.stream().mapToLong(Backlog::retrying).sum();
    }

    /** Returns the number of actions that have failed permanently. */
    public long failed() {
        return backlogs.stream().mapToLong(Backlog::failed).sum();
    }

    /** Returns the age of the oldest pending or failed action, or zero if there is none. */
    public Duration oldestAge() {
        Instant now = Instant.now();
        return backlogs.stream()
                .map(backlog -> Duration.between(backlog.oldest(), now))
                .filter(Duration::isPositive)
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }

    long countOf(String handler) {
        return backlogs.stream()
                .filter(backlog -> backlog.handler().equals(handler))
                .mapToLong(backlog -> backlog.pending() + backlog.failed())
                .sum();
    }
}
