package io.assent.participant.internal.advice;

import org.jspecify.annotations.Nullable;

/** A call that may throw anything. */
@FunctionalInterface
public interface ThrowingCall {

    /** Makes the call. */
    @Nullable
    Object run() throws Throwable;
}
