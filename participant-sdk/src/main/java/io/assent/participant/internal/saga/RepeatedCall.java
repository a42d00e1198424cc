package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.ThrowingCall;
import org.jspecify.annotations.Nullable;

/**
 * Tells the {@link SagaInterceptor} that the service itself is repeating a call, and under which key. The call goes
 * through the bean's proxy, so that the application's other advice applies as it did to the original call.
 */
final class RepeatedCall {

    private static final ScopedValue<Mark> CURRENT = ScopedValue.newInstance();
    private static final Mark NONE = new Mark("", "");

    private record Mark(String saga, String key) {}

    private RepeatedCall() {}

    static @Nullable Object run(String saga, String key, ThrowingCall call) throws Throwable {
        return ScopedValue.where(CURRENT, new Mark(saga, key)).<@Nullable Object, Throwable>call(call::run);
    }

    /** Runs the saga method itself, whose own calls of saga methods are new. */
    static @Nullable Object outside(ThrowingCall call) throws Throwable {
        return run(NONE.saga(), NONE.key(), call);
    }

    /** Returns the hash of the key if this thread is repeating a call of the named saga, and otherwise null. */
    static @Nullable String keyOf(String saga) {
        Mark mark = CURRENT.orElse(NONE);
        return mark.saga().equals(saga) ? mark.key() : null;
    }
}
