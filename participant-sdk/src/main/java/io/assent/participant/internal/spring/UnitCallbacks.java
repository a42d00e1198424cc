package io.assent.participant.internal.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The application's callbacks of one unit of work, with the resources that it has bound to that transaction.
 *
 * <p>Such a resource is usually unbound in {@code afterCompletion}, which runs only once the outcome is known. It is
 * therefore taken off the unit's thread, where later transactions would find it, and is bound again for the callbacks.
 */
final class UnitCallbacks implements TransactionSynchronization {

    private static final Pattern LIBRARIES =
            Pattern.compile("org\\.(springframework|mybatis)\\.|io\\.assent\\.participant\\.internal\\.");

    private final List<TransactionSynchronization> callbacks = new ArrayList<>();
    private final Map<Object, Object> resources = new HashMap<>();
    private Set<Object> earlierKeys = Set.of();

    void addAll(List<TransactionSynchronization> synchronizations) {
        callbacks.addAll(synchronizations);
    }

    boolean isEmpty() {
        return callbacks.isEmpty();
    }

    /** Returns whether a callback of the application cleans up, as {@code afterCompletion} usually does. */
    boolean mayNeedThisThread() {
        return callbacks.stream()
                .filter(callback ->
                        !LIBRARIES.matcher(callback.getClass().getName()).lookingAt())
                .anyMatch(ThreadAffinity::mayCleanUp);
    }

    /** Rejects callbacks that work only on this thread. */
    void requireAnyThread() {
        callbacks.forEach(ThreadAffinity::reject);
    }

    /** Called when the manager has begun the transaction and bound its own resources. */
    void transactionBegan() {
        earlierKeys =
                Set.copyOf(TransactionSynchronizationManager.getResourceMap().keySet());
    }

    /** Unbinds the resources that were bound during the transaction. */
    void takeResources() {
        if (!callbacks.isEmpty()) {
            resources.putAll(TransactionSynchronizationManager.getResourceMap());
            resources.keySet().removeAll(earlierKeys);
            resources.keySet().forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
        }
    }

    @Override
    public void afterCommit() {
        withResources(() -> TransactionSynchronizationUtils.invokeAfterCommit(callbacks));
    }

    @Override
    public void afterCompletion(int status) {
        withResources(() -> TransactionSynchronizationUtils.invokeAfterCompletion(callbacks, status));
    }

    private void withResources(Runnable action) {
        List<Object> keys = List.copyOf(resources.keySet());
        swap(keys);
        try {
            action.run();
        } finally {
            swap(keys);
        }
    }

    /** Exchanges the retained resources with those that the thread has for the same keys. */
    private void swap(List<Object> keys) {
        for (Object key : keys) {
            Object bound = TransactionSynchronizationManager.unbindResourceIfPossible(key);
            Object retained = bound == null ? resources.remove(key) : resources.put(key, bound);
            if (retained != null) {
                TransactionSynchronizationManager.bindResource(key, retained);
            }
        }
    }
}
