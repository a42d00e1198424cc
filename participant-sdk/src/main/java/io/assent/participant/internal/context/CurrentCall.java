package io.assent.participant.internal.context;

import org.jspecify.annotations.Nullable;

/** The call that the current thread serves, for code that does not receive it as an argument. */
public interface CurrentCall {

    /** Returns a header of the request, or null. */
    @Nullable
    String header(String name);

    /** Returns whether the application has given the response an error status. */
    boolean hasErrorStatus();

    /** Returns the call that an adapter has {@linkplain #bind bound}, or else Spring's servlet request, or null. */
    static @Nullable CurrentCall get() {
        if (ThreadBinding.CALL.get() instanceof CurrentCall bound) {
            return bound;
        }
        return CurrentServletCall.IS_AVAILABLE ? CurrentServletCall.get() : null;
    }

    /** Returns a header of the current call, or null. */
    static @Nullable String findHeader(String name) {
        CurrentCall call = get();
        return call == null ? null : call.header(name);
    }

    /** Makes this the current call, until the returned action runs. */
    default Runnable bind() {
        return ThreadBinding.CALL.bind(this);
    }
}
