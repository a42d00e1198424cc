package io.assent.participant.saga;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Internal: the saga of each thread. A thread without one has either suspended it, or has never received it.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public final class SagaBinding {

    private static final ThreadLocal<@Nullable SagaBinding> CURRENT = new ThreadLocal<>();
    private static final SagaBinding SUSPENDED = new SagaBinding(null);

    private final @Nullable SagaContext saga;

    private SagaBinding(@Nullable SagaContext saga) {
        this.saga = saga;
    }

    static @Nullable SagaContext current() {
        SagaBinding binding = CURRENT.get();
        return binding == null ? null : binding.saga;
    }

    /** Returns whether the application has declared the current thread's work independent of any saga. */
    public static boolean isSuspended() {
        return CURRENT.get() == SUSPENDED;
    }

    /** Gives the current thread this saga, or none, until the returned scope is closed. */
    public static SagaContext.Scope bind(@Nullable SagaContext saga) {
        return replace(saga == null ? null : new SagaBinding(saga));
    }

    /** Returns the place for the record of a context's work. It has no type, because the API must not depend on that. */
    public static AtomicReference<@Nullable Object> stateOf(SagaContext saga) {
        return saga.state;
    }

    static SagaContext.Scope suspend() {
        return replace(SUSPENDED);
    }

    private static SagaContext.Scope replace(@Nullable SagaBinding binding) {
        SagaBinding before = CURRENT.get();
        CURRENT.set(binding);
        return () -> CURRENT.set(before);
    }

    /** Replaces the current thread's saga without a scope. A suspension outlasts the attempt to clear it. */
    static void set(@Nullable SagaContext saga) {
        if (saga != null || !isSuspended()) {
            CURRENT.set(saga == null ? null : new SagaBinding(saga));
        }
    }
}
