package io.assent.participant.internal.action.journal;

import io.assent.protocol.TransactionId;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state of an action in the journal, without its argument and result.
 *
 * @param handler the handler's bean name
 * @param committed whether the result was visible. If it was not, it may still become visible
 * @param attempts how many times confirm or cancel has been started
 * @param failed whether the handler has reported a permanent failure
 * @param lastError the exception of the last failed attempt, or null
 */
public record PendingAction(
        TransactionId transaction,
        UUID id,
        String handler,
        boolean committed,
        Instant createdAt,
        int attempts,
        Instant nextAttemptAt,
        boolean failed,
        @Nullable String lastError) {

    /** Returns whether confirm or cancel may start now, provided that the branch has ended. */
    public boolean mayAttemptAt(Instant now) {
        return !failed && (attempts == 0 || !nextAttemptAt.isAfter(now));
    }
}
