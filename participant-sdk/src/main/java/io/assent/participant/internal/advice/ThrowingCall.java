package io.assent.participant.internal.advice;

import org.jspecify.annotations.Nullable;

/** A callback that returns a result and may throw any {@link Throwable}. */
@FunctionalInterface
public interface ThrowingCall {

    @Nullable
    Object run() throws Throwable;
}
