package io.assent.participant.internal.action;

import io.assent.participant.action.ActionHandler;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Ties actions to the local Spring transaction, for tests that disable the SDK. Nothing is stored, and confirm or
 * cancel is called once, when that transaction completes.
 */
public record LocalActions(ActionHandlers handlers) implements ActionRunner {

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The value is the one that this handler returned.
    public <A, R extends @Nullable Object> R run(ActionHandler<A, R> handler, A argument) {
        Completion completion = register(handlers.of(handler), argument);
        Object result = completion.handler.reserve(completion.id, completion.argument);
        completion.recordResult(result);
        return (R) result;
    }

    /** Like {@link #run}, but reserves with the given function. It takes no lock. */
    @Override
    public <A, R> void runLocked(ActionHandler<A, R> handler, A argument, Lock lock, Function<UUID, R> reserve) {
        Completion completion = register(handlers.of(handler), argument);
        completion.recordResult(reserve.apply(completion.id));
    }

    private static Completion register(NamedHandler named, Object argument) {
        Completion completion = new Completion(named, named.writeArgument(argument));
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("The action \"" + named.name()
                    + "\" requires a read-write transaction. Run it in a @Branch or @DistributedTransactional method.");
        }
        TransactionSynchronizationManager.registerSynchronization(completion);
        return completion;
    }

    /**
     * Completes one action. It confirms the action if the transaction commits and the action has a {@link #result}, and
     * cancels it after a rollback or if there is no result.
     */
    private static final class Completion implements TransactionSynchronization {

        private final UUID id = UUID.randomUUID();
        private final NamedHandler handler;
        private final String argument;

        /** The savepoints that were created after the action. A rollback to any other one undoes the action. */
        private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>());

        /** The result as JSON, or null if the reservation has not succeeded or a savepoint has undone it. */
        private @Nullable String result;

        Completion(NamedHandler handler, String argument) {
            this.handler = handler;
            this.argument = argument;
        }

        void recordResult(@Nullable Object value) {
            result = handler.resultCodec().write(value);
        }

        @Override
        public void savepoint(Object savepoint) {
            laterSavepoints.add(savepoint);
        }

        @Override
        public void savepointRollback(Object savepoint) {
            if (!laterSavepoints.contains(savepoint)) {
                result = null;
            }
        }

        /**
         * Confirms here, because Spring would only log a failure in {@link #afterCompletion} and the test would pass.
         */
        @Override
        public void afterCommit() {
            if (result != null) {
                handler.confirm(id, argument, result);
            }
        }

        @Override
        public void afterCompletion(int status) {
            if (result == null || status == STATUS_ROLLED_BACK) {
                handler.cancel(id, argument);
            }
        }
    }
}
