package io.assent.participant.internal.http.propagation;

import io.assent.participant.TransactionContext;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.async.CallableProcessingInterceptor;

/**
 * Binds a request's transaction to the thread on which Spring MVC runs a {@code Callable} or streams the response.
 * Calls from that thread then take part in the transaction, and its writes are rejected instead of committing
 * independently.
 */
final class CallablePropagation implements CallableProcessingInterceptor {

    private final TransactionContext context;
    private TransactionContext.Scope bound = () -> {};

    CallablePropagation(TransactionContext context) {
        this.context = context;
    }

    @Override
    public <T> void preProcess(NativeWebRequest request, Callable<T> task) {
        bound = context.bind();
    }

    @Override
    public <T> void postProcess(NativeWebRequest request, Callable<T> task, @Nullable Object result) {
        bound.close();
    }
}
