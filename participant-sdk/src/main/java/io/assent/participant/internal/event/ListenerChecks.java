package io.assent.participant.internal.event;

import io.assent.participant.StartupRefusedException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.springframework.context.ApplicationListener;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;

/** Fails the startup if the registry would lose the events of a listener after a failed delivery. */
public final class ListenerChecks {

    private ListenerChecks() {}

    /** Checks the application's after-commit listeners among the given ones. */
    public static void check(Collection<ApplicationListener<?>> listeners) {
        Set<String> ids = new HashSet<>();
        for (ApplicationListener<?> candidate : listeners) {
            if (candidate instanceof TransactionalApplicationListenerMethodAdapter listener
                    && listener.getTransactionPhase() == TransactionPhase.AFTER_COMMIT
                    && !listener.getListenerId().startsWith("org.springframework.")) {
                String id = listener.getListenerId();
                if (!ids.add(id)) {
                    throw new StartupRefusedException(
                            "Several listeners have the ID " + id + ", so a resubmitted event would reach only one.",
                            "Declare the listener method in each bean's own class, or give each an ID of its own.");
                }
                if (isPublisher(listener.getTargetMethod().getReturnType())) {
                    throw new StartupRefusedException(
                            "The listener " + id + " returns a publisher, whose failure the registry ignores.",
                            "Return a CompletableFuture, or block until the event has been sent.");
                }
            }
        }
    }

    private static boolean isPublisher(Class<?> type) {
        return !CompletionStage.class.isAssignableFrom(type)
                && ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }
}
