package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.jdbc.OrmSupport;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The persistence contexts that outlast a step, such as that of Open Session in View. Each keeps its connection and its
 * entities until the request ends, whereas the callbacks of a saga run on other threads. They need connections of the
 * same pool, and change the rows of those entities. A thread that has a transaction is left alone.
 */
public record RequestSessions(Supplier<OrmSupport> orm, BooleanSupplier hasSteps) {

    /** For a caller that has no database. */
    public static final RequestSessions NONE = new RequestSessions(() -> OrmSupport.NONE, () -> false);

    /** Returns their connections to the pool, before the thread waits for work that needs one. */
    void releaseConnections() {
        bound().forEach(resource -> orm.get().releaseConnection(resource));
    }

    /** Reloads their entities after all compensations have committed. A later write would otherwise revert those. */
    void refresh() {
        bound().forEach(resource -> orm.get().refresh(resource));
    }

    /** Detaches their entities, whose rows a compensation can still change. */
    void clear() {
        bound().forEach(resource -> orm.get().clear(resource));
    }

    private List<Object> bound() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                        || TransactionContext.current() != null
                        || !hasSteps.getAsBoolean()
                ? List.of()
                : List.copyOf(TransactionSynchronizationManager.getResourceMap().values());
    }
}
