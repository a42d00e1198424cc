package io.assent.participant.action;

import org.jspecify.annotations.Nullable;

/**
 * Carries a thread-bound value, such as the tenant or the user, from the caller of an action to its confirm or cancel
 * call. Declare it as a bean. It also applies to cache invalidations and to after-commit callbacks.
 *
 * <p>The value is stored unencrypted with the action, under the bean's name, so it survives a restart.
 */
public interface ActionContext {

    /** Returns the value of the current thread, or null if it has none. */
    @Nullable
    String capture();

    /** Binds a captured value to the current thread, runs the call on that thread, and unbinds the value. */
    void runWith(String value, Runnable call);
}
