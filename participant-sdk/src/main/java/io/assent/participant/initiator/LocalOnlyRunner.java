package io.assent.participant.initiator;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.protocol.AbortReason;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.TransactionId;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the work of {@link DistributedTransactions} in a local Spring transaction, for tests without coordinators. The
 * work still has a {@link TransactionContext}, with a made-up ID. Idempotency keys are ignored.
 */
record LocalOnlyRunner(Supplier<Optional<PlatformTransactionManager>> manager) implements TransactionRunner {

    /** Stands in for the key with which a coordinator issues transaction IDs. */
    private static final IncarnationKey DUMMY_KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    @Override
    public <T extends @Nullable Object> T run(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable {
        boolean requiresNew = settings.propagation() == Propagation.REQUIRES_NEW;
        TransactionContext existing = requiresNew ? null : TransactionContext.current();
        boolean initiates = existing == null;
        TransactionContext context = existing != null ? existing : newContext(settings);
        PlatformTransactionManager local = manager.get().orElseGet(ResourcelessTransactions::new);
        TransactionStatus status = local.getTransaction(new DefaultTransactionDefinition(
                requiresNew
                        ? TransactionDefinition.PROPAGATION_REQUIRES_NEW
                        : TransactionDefinition.PROPAGATION_REQUIRED));
        TransactionContext.Scope scope =
                initiates ? context.bind() : ContextState.of(context).join();
        T result;
        try {
            result = work.run(context);
        } catch (Throwable failure) {
            if (settings.rollbackOn().test(failure)) {
                ContextState.of(context).abort(failure.toString());
            }
            throw failure;
        } finally {
            scope.close();
            if (initiates) {
                passCallbacksToSpring(context);
            }
            if (context.isRollbackOnly()) {
                status.setRollbackOnly();
            }
            local.commit(status); // Spring rolls back instead if the status is rollback-only.
        }
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (initiates && reason != null && !ContextState.of(context).isRollbackDeliberate()) {
            throw new TransactionAbortedException(context.idIfBegun().orElse(null), reason);
        }
        return result;
    }

    private static void passCallbacksToSpring(TransactionContext context) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            ContextState.of(context)
                    .synchronizations()
                    .forEach(TransactionSynchronizationManager::registerSynchronization);
        }
    }

    private static TransactionContext newContext(TransactionSettings settings) {
        // The ID only has to be well formed and unique, so one of its parts is random and the others are arbitrary.
        TransactionId.Birth birth =
                new TransactionId.Birth(0, ThreadLocalRandom.current().nextLong(), 1, 1);
        return ContextState.initiated(
                settings.protocol(),
                settings.timeout(),
                settings.repeatableCalls(),
                () -> TransactionId.issue(birth, settings.protocol(), 0, DUMMY_KEY));
    }

    /** Gives an application without a transaction manager the callbacks of a transaction. */
    private static final class ResourcelessTransactions extends AbstractPlatformTransactionManager {

        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {}

        @Override
        protected void doCommit(DefaultTransactionStatus status) {}

        @Override
        protected void doRollback(DefaultTransactionStatus status) {}
    }
}
