package io.assent.participant.internal.action;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.internal.action.ActionInterceptor.Step;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.xa.spring.HandlerThread;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link ActionHandler} bean, with the name under which the journal stores its actions.
 *
 * <p>The bean's {@code confirm} and {@code cancel} receive an argument that is read back from its JSON, and so does
 * {@code reserve}. All three methods therefore see the same value, and a value that does not survive storage is noticed
 * before the commit rather than after it.
 *
 * <p>A <em>stored argument</em> is the text in the journal. It contains the argument's JSON, which the caller's
 * thread-bound values, such as its tenant, may precede.
 *
 * @param context captures the caller's thread-bound values, and restores them for confirm and cancel
 * @param interceptors wrap every call of the bean, outermost first
 */
record NamedHandler(
        String name,
        ActionHandler<Object, @Nullable Object> bean,
        JsonCodec argumentCodec,
        JsonCodec resultCodec,
        CallerContext context,
        List<ActionInterceptor> interceptors) {

    /**
     * Returns the argument as JSON.
     *
     * @throws IllegalArgumentException if it is null or cannot be stored
     */
    String writeArgument(@Nullable Object argument) {
        if (argument == null) {
            throw new IllegalArgumentException(argumentCodec.description() + " must not be null.");
        }
        return argumentCodec.write(argument);
    }

    /** Like {@link #writeArgument}, but puts the caller's thread-bound values in front of the JSON. */
    String writeArgumentWithContext(@Nullable Object argument) {
        return context.prependTo(writeArgument(argument));
    }

    @Nullable
    Object reserve(UUID id, String storedArgument) {
        return reserveWith(id, () -> bean.reserve(id, readArgument(storedArgument)));
    }

    /** Makes a reservation with the given code instead of the bean's method, and returns its result. */
    @Nullable
    Object reserveWith(UUID id, Supplier<@Nullable Object> reservation) {
        AtomicReference<@Nullable Object> result = new AtomicReference<>();
        callIntercepted(Step.RESERVE, id, () -> result.set(reservation.get()));
        return result.get();
    }

    void confirm(UUID id, String storedArgument, String result) {
        Runnable confirm = () -> bean.confirm(id, readArgument(storedArgument), resultCodec.read(result));
        callIntercepted(Step.CONFIRM, id, () -> context.runWith(storedArgument, confirm));
    }

    void cancel(UUID id, String storedArgument) {
        Runnable cancel = () -> bean.cancel(id, readArgument(storedArgument));
        callIntercepted(Step.CANCEL, id, () -> context.runWith(storedArgument, cancel));
    }

    private Object readArgument(String storedArgument) {
        return Objects.requireNonNull(argumentCodec.read(CallerContext.argumentOf(storedArgument)));
    }

    private void callIntercepted(Step step, UUID id, Runnable method) {
        // HandlerThread only marks the current thread while the method runs.
        Runnable chain = () -> HandlerThread.run(method);
        for (ActionInterceptor interceptor : interceptors.reversed()) {
            Runnable inner = chain;
            chain = () -> interceptor.intercept(name, step, id, inner);
        }
        chain.run();
    }
}
