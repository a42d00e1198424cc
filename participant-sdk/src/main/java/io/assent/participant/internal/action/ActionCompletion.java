package io.assent.participant.internal.action;

import io.assent.participant.action.PermanentActionException;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.ActionJournal.Payload;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.context.FailureText;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Makes one attempt to confirm or cancel an action, for the {@link ActionWorker}. The action's result is stored inside
 * the branch, so the journal has it only if the branch has committed. This class confirms an action that has a result,
 * and cancels any other. It deletes the action only after the handler has succeeded (rules R4 and R5). No connection is
 * held while the handler runs.
 *
 * <p>An attempt first claims the action, which keeps other instances away until the next retry is due. A slow call can
 * outlast that time and be repeated concurrently. Both calls then choose the same method, because the branch has ended.
 */
record ActionCompletion(ActionJournal journal, ActionProperties settings) {

    private static final int MAX_CAUSES = 20;
    private static final Logger LOG = LoggerFactory.getLogger(ActionCompletion.class);

    /** Makes the attempt. The caller must have proof that the action's branch has ended. */
    void attempt(NamedHandler handler, PendingAction action) {
        Instant nextAttemptAt = Instant.now().plus(settings.retryDelay(action.attempts()));
        Payload payload = journal.claim(action, nextAttemptAt).orElse(null);
        if (payload == null) {
            return; // Another attempt has claimed the action first.
        }
        boolean hasResult = payload.result() != null;
        Throwable failure = confirmOrCancel(handler, action, payload);
        if (failure == null) {
            journal.delete(action, hasResult);
        } else {
            recordFailure(action, hasResult ? "confirm" : "cancel", failure);
        }
    }

    /** Calls the handler, and returns its failure, or null if it has succeeded. */
    private static @Nullable Throwable confirmOrCancel(NamedHandler handler, PendingAction action, Payload payload) {
        String result = payload.result();
        try {
            if (result != null) {
                handler.confirm(action.id(), payload.argument(), result);
            } else {
                handler.cancel(action.id(), payload.argument());
            }
            return null;
        } catch (Throwable failure) {
            return failure;
        } finally {
            // Clears an interrupt that the handler has left. H2 would close its file at the next use of the journal.
            Thread.interrupted();
        }
    }

    /** Searches the causes too, because a future or a retry library may have wrapped the handler's exception. */
    private static boolean isPermanent(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .anyMatch(PermanentActionException.class::isInstance);
    }

    private void recordFailure(PendingAction action, String step, Throwable failure) {
        boolean permanent = isPermanent(failure);
        String details = "step=" + step + " handler=" + action.handler() + " action=" + action.id() + " transaction="
                + action.transaction() + " attempts=" + (action.attempts() + 1);
        if (permanent) {
            LOG.error("An action has failed permanently and needs an operator: {}", details, failure);
        } else if (action.attempts() == 0) {
            LOG.warn("An action has failed and will be retried: {}", details, failure);
        } else {
            LOG.warn(
                    "An action has failed and will be retried: {} cause={}",
                    details,
                    NestedExceptionUtils.getMostSpecificCause(failure).toString());
        }
        journal.recordFailure(action, FailureText.of(failure), permanent);
    }
}
