package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailedCall;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.wire.AbortLabel;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Describes why this service aborts a transaction that it has initiated. A failed call to another service is named in
 * preference to the exception that it has caused here.
 */
final class AbortMessages {

    private AbortMessages() {}

    /**
     * Returns the message of the abort request. It begins with a label that says which service has failed, and how.
     *
     * @param initiator the name of this service
     * @param thrown the exception that aborts the transaction, or null if it is only marked rollback-only
     */
    static String describe(TransactionContext context, String initiator, @Nullable Throwable thrown) {
        AbortReason reason = context.rollbackOnlyReason().orElse(AbortReason.of(AbortReason.Code.INITIATOR));
        String text = thrown == null ? reason.message() : FailureText.of(thrown);
        FailedCall call = failedCall(context, thrown);
        if (call != null) {
            return call.label().before(call.explanation() != null ? call.explanation() : text);
        }
        return new AbortLabel(initiator, kindOfOwnFailure(reason.code(), thrown)).before(text);
    }

    /** A timeout is named in preference to an exception, and an exception in preference to any other code. */
    private static String kindOfOwnFailure(AbortReason.Code code, @Nullable Throwable thrown) {
        if (thrown != null && code != AbortReason.Code.TIMEOUT) {
            return ClassUtils.getShortName(thrown.getClass());
        }
        return code == AbortReason.Code.INITIATOR ? "rollback-only" : code.name();
    }

    /**
     * Adds a called service's explanation to the application's exception, which may only report an HTTP status or a
     * failed retry. An exception that already has a suppressed one is left alone, because an instance that is thrown
     * repeatedly would grow without limit.
     */
    static void attachFailedCall(TransactionContext context, Throwable thrown) {
        FailedCall call = failedCall(context, thrown);
        if (call != null && call.explanation() != null && thrown.getSuppressed().length == 0) {
            String message = call.label().before(call.explanation());
            thrown.addSuppressed(new TransactionAbortedException(
                    context.idIfBegun().orElse(null), new AbortReason(AbortReason.Code.INITIATOR, null, message)));
        }
    }

    private static @Nullable FailedCall failedCall(TransactionContext context, @Nullable Throwable thrown) {
        return ContextState.of(context).outgoing().causeOfAbort(thrown).orElse(null);
    }
}
