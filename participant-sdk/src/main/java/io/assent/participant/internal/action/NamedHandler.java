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
 * Calls a handler bean with values that are read from JSON. All three of its methods therefore receive the same
 * argument, and a value that does not survive storage is noticed in {@code reserve} rather than after the commit.
 */
record NamedHandler(
        String name,
        ActionHandler<Object, @Nullable Object> bean,
        JsonCodec argumentType,
        JsonCodec resultType,
        CallerContext context,
        List<ActionInterceptor> interceptors) {

    /**
     * Returns the argument as JSON.
     *
     * @throws IllegalArgumentException if it is null or cannot be stored
     */
    String writeArgument(@Nullable Object argument) {
        if (argument == null) {
            throw new IllegalArgumentException(argumentType.description() + " must not be null.");
        }
        return argumentType.write(argument);
    }

    @Nullable
    Object reserve(UUID id, String argument) {
        return reserveWith(id, () -> bean.reserve(id, readArgument(argument)));
    }

    /** Runs a try step through the interceptors. */
    @Nullable
    Object reserveWith(UUID id, Supplier<@Nullable Object> step) {
        AtomicReference<@Nullable Object> result = new AtomicReference<>();
        call(0, Step.RESERVE, id, () -> result.set(step.get()));
        return result.get();
    }

    void confirm(UUID id, String argument, String result) {
        call(
                0,
                Step.CONFIRM,
                id,
                () -> context.runWith(
                        argument, () -> bean.confirm(id, readArgument(argument), resultType.read(result))));
    }

    void cancel(UUID id, String argument) {
        call(0, Step.CANCEL, id, () -> context.runWith(argument, () -> bean.cancel(id, readArgument(argument))));
    }

    private Object readArgument(String argument) {
        return Objects.requireNonNull(argumentType.read(CallerContext.argumentOf(argument)));
    }

    private void call(int next, Step step, UUID id, Runnable method) {
        if (next == interceptors.size()) {
            HandlerThread.run(method);
        } else {
            interceptors.get(next).intercept(name, step, id, () -> call(next + 1, step, id, method));
        }
    }
}
