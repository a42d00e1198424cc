package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.state.ContextState;
import java.util.Collection;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.modulith.events.core.EventPublicationRegistry;
import org.springframework.modulith.events.core.TargetEventPublication;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Releases the event publications of aborted transactions from the memory of Spring Modulith's registry. For each event
 * and listener, the registry stores a <i>publication</i> as a database row. It also keeps the publication in memory
 * until the listener has run, which never happens after a rollback.
 *
 * <p>This advice surrounds {@code EventPublicationRegistry.store}. It ties each stored publication to the transaction
 * whose commit would call the listener: the Spring transaction if there is one, or else the distributed transaction.
 */
public final class AbortedPublications implements MethodInterceptor {

    private static final int MAX_CONCURRENT_RELEASES = 100;

    private static final Logger LOG = LoggerFactory.getLogger(AbortedPublications.class);

    private final SimpleAsyncTaskExecutor threads =
            new SimpleAsyncTaskExecutor(BackgroundThreads.virtual("assent-publications-"));
    private final Supplier<EventPublicationRegistry> registry;
    private final UnitOfWorkTracker units;

    public AbortedPublications(Supplier<EventPublicationRegistry> registry, UnitOfWorkTracker units) {
        this.units = units;
        this.registry = registry;
        threads.setConcurrencyLimit(MAX_CONCURRENT_RELEASES);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        TransactionContext context = TransactionContext.current();
        if (context != null) {
            rejectIfReadOnly();
        }
        Object stored = invocation.proceed();
        if (context != null && stored instanceof Collection<?> publications) {
            TransactionSynchronization release = releaseAfterRollback(publications);
            if (TransactionSynchronizationManager.isActualTransactionActive()) {
                TransactionSynchronizationManager.registerSynchronization(release);
            } else if (isInInitiatingMethod(context)) {
                context.registerSynchronization(release);
            }
        }
        return stored;
    }

    /**
     * Returns whether this thread runs the initiating method, outside any independent work. {@link TransactionalEvents}
     * then ties the event's listeners to the distributed transaction.
     */
    private boolean isInInitiatingMethod(TransactionContext context) {
        return context.isInitiated()
                && ContextState.of(context).isActiveOnThisThread()
                && !units.position().isSeparate();
    }

    /**
     * Rejects an event in a read-only Spring transaction. Such a transaction may run outside the branch, so its commit
     * would call the listener before the outcome of the distributed transaction is known.
     */
    private static void rejectIfReadOnly() {
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw ErrorMessages.illegalState("An event cannot be published in a read-only transaction, because"
                    + " it could be delivered even if the distributed transaction aborts. Remove readOnly = true, or"
                    + " publish the event after that method has returned.");
        }
    }

    /**
     * Returns a callback that releases the publications after a rollback. It does so on another thread, because an
     * enclosing unit of work on this thread may still lock a publication's row.
     */
    private TransactionSynchronization releaseAfterRollback(Collection<?> publications) {
        return new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                if (status == STATUS_ROLLED_BACK) {
                    threads.execute(() -> release(publications));
                }
            }
        };
    }

    /**
     * Removes the publications from the registry's memory by marking them as failed. This changes nothing in the
     * database, because their rows never commit.
     */
    private void release(Collection<?> publications) {
        try {
            for (Object stored : publications) {
                if (stored instanceof TargetEventPublication publication) {
                    registry.get().markFailed(publication.getEvent(), publication.getTargetIdentifier());
                }
            }
        } catch (RuntimeException e) {
            LOG.warn("Failed to release the event of an aborted transaction from memory", e);
        }
    }
}
