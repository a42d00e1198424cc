package io.assent.participant.internal.state;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The service's own branches, that is, its work in its own databases. The code that initiates transactions
 * and the servlet filter use this interface, so that they need not know whether the service has a database.
 *
 * <ul>
 *   <li>An initiating method calls {@link #admitInitiator} and {@link #enter}, and later {@link #prepare} or {@link
 *       #rollBack}.
 *   <li>A request that brings a transaction calls {@link #acceptCall} and {@link #enterRequest}.
 *   <li>A {@code @DistributedTransactional} method within either of them calls {@link #join}.
 * </ul>
 *
 * <p>A service with a participant id provides an implementation. Other services use {@link #NONE}.
 */
public interface LocalBranches {

    /** A no-op implementation for a service that has no participant id, and therefore no branch of its own. */
    LocalBranches NONE = new LocalBranches() {
        @Override
        public Scope enter(TransactionContext context) {
            return () -> {};
        }

        @Override
        public List<BranchMember> prepare(TransactionContext context) {
            return List.of();
        }

        @Override
        public void rollBack(TransactionContext context) {}
    };

    /** Reverts the effect of the method that returned it. It must be closed on the same thread. */
    @FunctionalInterface
    interface Scope extends TransactionContext.Scope {}

    /**
     * Registers an incoming call. A shutdown waits until the returned scope is closed.
     *
     * @return empty if this instance is shutting down and has no branch of the transaction
     * @throws BranchRefusedException if the calling service reports that another instance holds the branch
     */
    default Optional<Scope> acceptCall(TransactionContext context) {
        return Optional.of(() -> {});
    }

    /**
     * Waits until the current thread may initiate a transaction. If initiators occupied all request threads, no thread
     * would be left for the coordinators' requests, which those initiators wait for.
     *
     * @throws org.springframework.transaction.CannotCreateTransactionException if the timeout expires
     */
    default Scope admitInitiator(Duration timeout) {
        return () -> {};
    }

    /**
     * Allows {@code @Branch} methods to work in the transaction's branch. Called on the thread that serves a request of
     * the transaction.
     *
     * @param responseCommitted reports whether the response is already being sent, and so can no longer name a branch
     */
    default Scope enterRequest(TransactionContext context, BooleanSupplier responseCommitted) {
        return () -> {};
    }

    /**
     * Sets up the current thread before the initiator's method runs on it. Suspends resources through which work could
     * escape the branch, such as a request-scoped EntityManager.
     */
    Scope enter(TransactionContext context);

    /**
     * Sets up the current thread for a method that joins a transaction. If the thread may already work in the
     * transaction's branch, all local transactions of the method become part of that branch. Otherwise this has no
     * effect.
     */
    default Scope join(TransactionContext context) {
        return () -> {};
    }

    /**
     * Ends and prepares the service's own work in the transaction. No further work is accepted afterwards. A failed
     * prepare is reported as a NO vote, not as an exception.
     *
     * @return one member for each branch used, with the number of calls that the branch has executed. The member's
     *     {@link BranchMember#seen() seen} counts the local transactions that the service ran in the branch directly,
     *     rather than for an incoming call. The member has a vote, unless the branch is to be prepared later at the
     *     coordinator's request
     */
    List<BranchMember> prepare(TransactionContext context);

    /**
     * Reports that the transaction has committed with a branch that has not acknowledged that yet. Does nothing if the
     * participant is not one of this service's.
     */
    default void expectCommit(TransactionId transaction, String participant) {}

    /** Returns the table of idempotency keys, or null if the service has no database. */
    default @Nullable KeyTable keys() {
        return null;
    }

    /**
     * Stores an idempotency key after the initiator's work (rule K2). The row is part of the initiator's own branch if
     * that can write, and otherwise commits at once.
     *
     * @return false if another transaction has the key
     */
    default boolean storeKey(TransactionContext context, KeyTable.Row row) {
        return true;
    }

    /** Returns the IDs of this service's participants. */
    default List<String> participants() {
        return List.of();
    }

    /** What a participant's database shows of a transaction that has committed. */
    enum StoredCommit {
        COMMITTED,
        PREPARED,
        /** Any record has expired. */
        FORGOTTEN,
        MISSING,
        UNREADABLE
    }

    /** Looks for a committed transaction in the database of one of this service's participants. */
    default StoredCommit findCommit(TransactionId transaction, String participant) {
        return StoredCommit.UNREADABLE;
    }

    /** Rolls back the service's own work in the transaction, prepared or not. Does nothing if there is none. */
    void rollBack(TransactionContext context);
}
