package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * What a transaction manager would find bound to the thread of a request, as the EntityManager of Open-Session-In-View:
 * it may hold a connection of the application's pool, and work with it would commit outside of the branch. So it is put
 * aside while the branch works, and a fresh one is used.
 */
final class RequestResources {

    private RequestResources() {}

    /** Unbinds what this manager would find, until the scope is closed; does nothing inside a transaction of it. */
    static TransactionContext.Scope takeAway(@Nullable PlatformTransactionManager manager) {
        if (TransactionSynchronizationManager.isActualTransactionActive()
                || !(manager instanceof ResourceTransactionManager resources)) {
            return () -> {};
        }
        Object key = resources.getResourceFactory();
        Object value = TransactionSynchronizationManager.unbindResourceIfPossible(key);
        return value == null ? () -> {} : () -> TransactionSynchronizationManager.bindResource(key, value);
    }
}
