package io.assent.participant.internal.action;

import io.assent.participant.action.PermanentActionException;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.ActionJournal.Payload;
import io.assent.participant.internal.action.journal.PendingAction;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Makes one attempt to confirm or cancel an action (rules R4 and R5). No connection is held while the handler runs.
 * The claim only limits duplicate calls: concurrent attempts always choose the same method.
 */
record ActionCompletion(ActionJournal journal, ActionProperties settings) {

    private static final int MAX_CAUSES = 20;
    private static final Logger LOG = LoggerFactory.getLogger(ActionCompletion.class);

    /** Makes the attempt. The caller must have proof that the action's branch has ended. */
    void attempt(NamedHandler handler, PendingAction action) {
        Payload payload = journal.claim(action, Instant.now().plus(settings.retryDelay(action.attempts())))
                .orElse(null);
        if (payload == null) {
            return;
        }
        boolean confirms = payload.result() != null;
        Throwable failure = call(handler, action, payload);
        if (failure == null) {
            journal.delete(action, confirms);
        } else {
            recordFailure(action, confirms ? "confirm" : "cancel", failure);
        }
    }

    private static @Nullable Throwable call(NamedHandler handler, PendingAction action, Payload payload) {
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
            Thread.interrupted(); // H2 would close its file if the handler left this flag set.
        }
    }

    /** A future or a retry library may have wrapped the handler's exception. */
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
        journal.recordFailure(action, failure.toString(), permanent);
    }
}
