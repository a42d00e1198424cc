package io.assent.participant.internal.propagation.redirect;

import io.assent.participant.internal.call.CallRejectedException;

/** Thrown for a call to which the {@link RedirectPolicy} cannot be applied. */
public final class RedirectRejectedException extends CallRejectedException {

    RedirectRejectedException(String problem, String remedy) {
        super(problem, remedy);
    }

    /** Returns the exception for a request of a client whose redirects the SDK cannot check. */
    public static RedirectRejectedException ofUnchecked(Class<?> client) {
        return new RedirectRejectedException(
                "the redirects of " + client.getName() + " cannot be checked, and could lead to an unlisted host",
                "If that client follows no redirects, or the listed hosts redirect only to each other, set"
                        + " assent.propagation.allow-unchecked-redirects=true.");
    }
}
