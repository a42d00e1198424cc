package io.assent.participant.internal.http;

import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.async.CallableProcessingInterceptor;

/**
 * Binds a request's context to the thread on which Spring MVC runs a {@code Callable} or streams the response. With a
 * transaction, calls from that thread then take part in it, and its writes are rejected instead of committing
 * independently.
 */
public final class CallablePropagation implements CallableProcessingInterceptor {

    private final Supplier<Runnable> bind;
    private Runnable unbind = () -> {};

    /**
     * Creates the interceptor of one request.
     *
     * @param bind binds the context to the current thread, and returns the action that unbinds it
     */
    public CallablePropagation(Supplier<Runnable> bind) {
        this.bind = bind;
    }

    @Override
    public <T> void preProcess(NativeWebRequest request, Callable<T> task) {
        unbind = bind.get();
    }

    @Override
    public <T> void postProcess(NativeWebRequest request, Callable<T> task, @Nullable Object result) {
        unbind.run();
    }
}
