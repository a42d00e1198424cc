package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.state.ContextState;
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
        if (settings.propagation() == Propagation.REQUIRES_NEW) {
            return initiate(settings, TransactionDefinition.PROPAGATION_REQUIRES_NEW, work);
        }
        TransactionContext existing = TransactionContext.current();
        if (existing == null) {
            return initiate(settings, TransactionDefinition.PROPAGATION_REQUIRED, work);
        }
        return join(existing, settings, work);
    }

    private <T extends @Nullable Object> T initiate(
            TransactionSettings settings, int localPropagation, DistributedTransactions.Work<T> work) throws Throwable {
        TransactionContext context = newContext(settings);
        LocalTransaction local = beginOrJoinLocal(localPropagation);
        TransactionContext.Scope bound = context.bind();
        T result;
        try {
            result = runAndApplyRollbackRules(context, settings, work);
        } finally {
            bound.close();
            passCallbacksToSpring(context);
            local.commitUnlessRollbackOnly(context);
        }
        // The work has returned normally. It expects a rollback only if it has set the rollback-only mark itself.
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (reason != null && !ContextState.of(context).isRollbackDeliberate()) {
            throw new TransactionAbortedException(context.idIfBegun().orElse(null), reason);
        }
        return result;
    }

    private <T extends @Nullable Object> T join(
            TransactionContext context, TransactionSettings settings, DistributedTransactions.Work<T> work)
            throws Throwable {
        LocalTransaction local = beginOrJoinLocal(TransactionDefinition.PROPAGATION_REQUIRED);
        TransactionContext.Scope joined = ContextState.of(context).join();
        try {
            return runAndApplyRollbackRules(context, settings, work);
        } finally {
            joined.close();
            local.commitUnlessRollbackOnly(context);
        }
    }

    private static <T extends @Nullable Object> T runAndApplyRollbackRules(
            TransactionContext context, TransactionSettings settings, DistributedTransactions.Work<T> work)
            throws Throwable {
        try {
            return work.run(context);
        } catch (Throwable failure) {
            if (settings.rollbackOn().test(failure)) {
                ContextState.of(context).abort(FailureText.of(failure));
            }
            throw failure;
        }
    }

    /** Begins or joins a Spring transaction, according to a propagation constant of {@link TransactionDefinition}. */
    private LocalTransaction beginOrJoinLocal(int propagation) {
        PlatformTransactionManager local = manager.get().orElseGet(ResourcelessTransactions::new);
        return new LocalTransaction(local, local.getTransaction(new DefaultTransactionDefinition(propagation)));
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

    /** The Spring transaction that stands in for the distributed one. */
    private record LocalTransaction(PlatformTransactionManager manager, TransactionStatus status) {

        void commitUnlessRollbackOnly(TransactionContext context) {
            if (context.isRollbackOnly()) {
                status.setRollbackOnly();
            }
            manager.commit(status); // Spring rolls back instead if the status is rollback-only.
        }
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
