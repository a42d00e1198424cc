package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.branch.BranchRead;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The state of one request or {@code @DistributedTransactional} method on the thread that may work in its branches: its
 * units of work, its open Spring transactions and its reads. {@link UnitOfWorkTracker} binds an instance to that thread,
 * to which it is confined.
 */
final class ThreadScope {

    /** The way in which the thread has entered the transaction. */
    enum EntryPoint {
        /** A received request, in which only {@code @Branch} methods are units. */
        REQUEST,
        /** A {@code @DistributedTransactional} method, in which local transactions are units by default. */
        METHOD,
        /** The thread has not entered the transaction, so it has no scope and cannot use the branch. */
        NONE
    }

    private record LocalTransaction(PlatformTransactionManager manager, TransactionStatus status) {}

    private static final Logger LOG = LoggerFactory.getLogger(ThreadScope.class);

    private final TransactionContext context;
    private final EntryPoint entry;
    private final BooleanSupplier responseCommitted;

    /** The open reads, each of which lends a branch's connection to queries outside a unit. */
    private final Map<BranchRead, XaParticipant> reads = new LinkedHashMap<>();

    private final Deque<UnitOfWork> units = new ArrayDeque<>(2);

    /** The Spring transactions that may still be open, innermost first. Their number is limited by the depth of nesting. */
    private final Deque<LocalTransaction> transactions = new ArrayDeque<>(2);

    /**
     * The isolation level of the {@code @Transactional} method that is being called. A unit whose own definition has no
     * level opens its branch with this one, because the level cannot change once the branch has run a statement.
     */
    private Isolation isolation = Isolation.DEFAULT;

    /**
     * The latest transaction that Spring has announced to its listeners. A unit begins in {@code doBegin}, which
     * follows the announcement and receives the transaction's definition, but not this object.
     */
    private @Nullable TransactionExecution announced;

    /**
     * Spring's thread-bound resources when the outermost initiating method was called, or null in any other scope.
     * {@link InitiatorSessionInterceptor} finds the request's persistence context among them.
     */
    private @Nullable Map<Object, Object> resourcesAtEntry;

    /** Whether the thread has begun a read. The rows that it has read can outlast the read and the branch. */
    private boolean hasRead;

    private ThreadScope(TransactionContext context, EntryPoint entry, BooleanSupplier responseCommitted) {
        this.context = context;
        this.entry = entry;
        this.responseCommitted = responseCommitted;
    }

    static ThreadScope ofRequest(TransactionContext context, BooleanSupplier responseCommitted) {
        return new ThreadScope(context, EntryPoint.REQUEST, responseCommitted);
    }

    /** Creates the scope of a method, which may run inside another scope of the same transaction. */
    static ThreadScope ofMethod(TransactionContext context, @Nullable ThreadScope outer) {
        ThreadScope scope =
                new ThreadScope(context, EntryPoint.METHOD, outer == null ? () -> false : outer.responseCommitted);
        scope.hasRead = outer != null && outer.hasRead;
        boolean isOutermostMethod = outer == null || outer.entry == EntryPoint.REQUEST;
        if (isOutermostMethod) {
            scope.resourcesAtEntry = Map.copyOf(TransactionSynchronizationManager.getResourceMap());
        }
        return scope;
    }

    TransactionContext context() {
        return context;
    }

    EntryPoint entry() {
        return entry;
    }

    void addTransaction(PlatformTransactionManager manager, TransactionStatus status) {
        transactions.removeIf(earlier -> earlier.status().isCompleted());
        transactions.push(new LocalTransaction(manager, status));
    }

    /**
     * Rolls back the transactions that are still open. If one may have written, the distributed transaction aborts.
     *
     * <p>Code that calls {@code getTransaction} and misses the commit is harmless inside {@code @Transactional}, where it
     * only joins. In an initiating method it begins a transaction, which would stay bound to the thread. Later requests
     * would join that one and never commit.
     */
    void rollBackOpenTransactions() {
        while (!transactions.isEmpty()) {
            LocalTransaction open = transactions.pop();
            if (open.status().isCompleted()) {
                continue;
            }
            if (!open.status().isReadOnly()) {
                ContextState.of(context)
                        .abort("a local transaction was begun with getTransaction() and never completed. Commit it or"
                                + " roll it back on every path, or use a TransactionTemplate");
            }
            try {
                open.manager().rollback(open.status());
            } catch (RuntimeException e) {
                LOG.warn("Failed to roll back a local transaction that was left open", e);
            }
        }
    }

    /** Returns whether the response to the thread's request is already being sent. */
    boolean isResponseCommitted() {
        return responseCommitted.getAsBoolean();
    }

    /** Returns Spring's resources before the outermost initiating method set them aside. Empty in any other scope. */
    Optional<Map<Object, Object>> resourcesAtEntry() {
        return Optional.ofNullable(resourcesAtEntry);
    }

    void setAnnounced(TransactionExecution transaction) {
        announced = transaction;
    }

    Optional<TransactionExecution> announced() {
        return Optional.ofNullable(announced);
    }

    Scope requestIsolation(Isolation requested) {
        Isolation before = isolation;
        isolation = requested;
        return () -> isolation = before;
    }

    /** Returns the isolation level of the {@code @Transactional} method that is being called. */
    Isolation requestedIsolation() {
        return isolation;
    }

    /** Returns the units that have begun, innermost first. Each belongs to a different participant. */
    Deque<UnitOfWork> units() {
        return units;
    }

    void addUnit(UnitOfWork unit) {
        units.push(unit);
        if (units.size() > 1) {
            // None of these units can be retried now, because its savepoint does not cover the other databases.
            units.forEach(each -> each.attempt().recordOverlap());
        }
    }

    void removeUnit(UnitOfWork unit) {
        if (units.peek() != unit) {
            throw new IllegalStateException(
                    "A unit of work of " + context.idIfBegun() + " is not running on this thread");
        }
        units.pop();
        reportIfIdle(unit.owner());
    }

    /** Keeps a read of the participant's branch, at most until {@link #closeReads}. */
    void addRead(BranchRead read, XaParticipant participant) {
        reads.put(read, participant);
        hasRead = true;
        ContextState.of(context).workBegan(participant.id());
        read.onClose(() -> {
            reads.remove(read);
            reportIfIdle(participant);
        });
    }

    void closeReads() {
        List.copyOf(reads.keySet()).forEach(BranchRead::close);
    }

    /** Returns whether a row that the thread has just loaded may have come from a branch. */
    boolean mayReadUncommitted() {
        return hasRead || !units.isEmpty();
    }

    /**
     * Reports when this thread no longer holds the branch's connection. Until then, its outgoing calls name the branch
     * as waiting, so that a call back into this service is rejected instead of waiting for that connection.
     */
    private void reportIfIdle(XaParticipant participant) {
        if (!reads.containsValue(participant) && units.stream().noneMatch(unit -> unit.owner() == participant)) {
            ContextState.of(context).workEnded(participant.id());
        }
    }
}
