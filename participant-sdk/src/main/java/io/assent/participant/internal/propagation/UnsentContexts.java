package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.context.ThreadBinding;
import io.assent.participant.internal.context.WarnOnce;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.state.LostTransaction;
import io.assent.protocol.api.Headers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the calls whose caller has a transaction or a saga but has not sent it, for example because this host is not
 * in its {@code assent.propagation.hosts}. The caller marks such a call. This class records the {@link LostTransaction},
 * and warns about work that would stay in effect if the caller failed. It is thread-safe.
 */
public final class UnsentContexts {

    private static final Logger LOG = LoggerFactory.getLogger(UnsentContexts.class);

    private final WarnOnce warn = new WarnOnce(LOG);

    /** Returns whether a call with these headers has the mark. */
    public static boolean isMarked(CallHeaders headers) {
        return headers.has(Headers.UNPROPAGATED) || lacksSaga(headers);
    }

    private static boolean lacksSaga(CallHeaders headers) {
        return SagaCall.UNPROPAGATED.equals(headers.first(SagaCall.HEADER));
    }

    /** Watches the work of a marked call on the current thread, until the returned scope is closed. */
    public TransactionContext.Scope watch(ServedCall call) {
        boolean lostTransaction = call.headers().has(Headers.UNPROPAGATED);
        WriteWatch watch = WriteWatch.begin(work -> warn(call.route(), lostTransaction ? "transaction" : "saga", work));
        Runnable unbindTransaction = LostTransaction.bind(lostTransaction ? LostTransaction.OF_CALLER : null);
        Runnable unbindSaga = ThreadBinding.LOST_SAGA.bind(lacksSaga(call.headers()) ? Boolean.TRUE : null);
        return () -> {
            unbindSaga.run();
            unbindTransaction.run();
            watch.close();
        };
    }

    /** Logs the warning. The work is a verb phrase from the watch, such as "changes data". */
    private void warn(String route, String unsent, String work) {
        warn.about(
                unsent + " " + route,
                "{} {}, although its caller has a {} that it did not send. That work stays if the"
                        + " caller fails. List this host, or its service name behind a load balancer, in the caller's"
                        + " assent.propagation.hosts, and"
                        + " annotate the method that writes with @Branch or @SagaStep. For independent work, make the"
                        + " call within TransactionContext.suspend() or SagaContext.suspend().",
                route,
                work,
                unsent);
    }
}
