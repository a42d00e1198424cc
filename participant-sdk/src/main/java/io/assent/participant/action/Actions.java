package io.assent.participant.action;

import org.jspecify.annotations.Nullable;

/**
 * Runs actions in the current distributed transaction. An action is an operation on a system without XA, such as a
 * payment API, that is reserved during the transaction and confirmed or cancelled after it.
 *
 * <p>A bean of this type exists if the application defines at least one {@link ActionHandler} bean. It is thread-safe.
 *
 * <p>With {@code assent.enabled=false}, an action is confirmed or cancelled with the local transaction. Nothing is
 * stored or retried, so use this only in tests.
 */
public interface Actions {

    /**
     * Records an action durably and calls the handler's {@link ActionHandler#reserve reserve} method.
     *
     * <p>The action is confirmed if this method returns normally and the surrounding work commits. Otherwise it is
     * cancelled. A caller may therefore catch an exception from {@code reserve} and still commit.
     *
     * @param handler a handler bean
     * @param argument the argument, which is stored as JSON of at most 65,536 characters
     * @return the result of {@code reserve}, which may be null. If it cannot be stored, the transaction aborts.
     * @throws org.springframework.transaction.IllegalTransactionStateException if the caller is not in a read-write
     *     {@code @Branch} or {@code @DistributedTransactional} method, or is in a transaction that is independent of it
     * @throws IllegalArgumentException if the handler is not a bean, or the argument cannot be stored
     * @throws IllegalStateException if the branch already has 1,000 actions
     * @throws org.springframework.dao.DataAccessException if the action cannot be recorded. It is a
     *     {@code TransientDataAccessResourceException} if the handler has 100,000 pending or failed actions.
     */
    <A, R extends @Nullable Object> R run(ActionHandler<A, R> handler, A argument);
}
