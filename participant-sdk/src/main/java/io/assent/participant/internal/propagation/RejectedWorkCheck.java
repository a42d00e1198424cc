package io.assent.participant.internal.propagation;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.context.WarnOnce;
import io.assent.protocol.api.Headers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last check of a call in which the SDK has {@linkplain RejectedWork rejected work}. It logs the rejection once for
 * each route. This class is thread-safe.
 *
 * <p>It also keeps an exception handler from turning a rejection into a success, after which the caller would commit
 * without that work. The rules for transactions and sagas normally abort or cancel in that case. They cannot if a header
 * reports that the caller has a transaction or saga that it did not send, or if the status is chosen after they have
 * run. The call then fails. If the caller has no transaction or saga at all, the status stays as it is.
 */
public final class RejectedWorkCheck {

    private static final Logger LOG = LoggerFactory.getLogger(RejectedWorkCheck.class);

    private final WarnOnce warn = new WarnOnce(LOG);

    /** Returns whether the status of a call with these headers is corrected. */
    public static boolean callerHasContext(CallHeaders headers) {
        return headers.has(Headers.TRANSACTION) || UnsentContexts.isMarked(headers);
    }

    /**
     * Corrects a status that reports success although a rejection has escaped from the handler.
     *
     * @param logged whether the call's route is that of the handler, so that the log can name it
     */
    public void checkStatus(ServedCall call, CallStatus status, boolean logged) {
        if (!status.isError()) {
            call.rejectedWork().escaped().ifPresent(message -> {
                if (logged) {
                    warn(call, message);
                }
                if (callerHasContext(call.headers())) {
                    call.fail();
                }
            });
        }
    }

    /** Logs a rejection that the call has raised. */
    public void logRaised(ServedCall call) {
        call.rejectedWork().raised().ifPresent(message -> warn(call, message));
    }

    private void warn(ServedCall call, String message) {
        String route = call.route();
        warn.about(route, "Work of {} was rejected. This is logged once for each route. {}", route, message);
    }
}
