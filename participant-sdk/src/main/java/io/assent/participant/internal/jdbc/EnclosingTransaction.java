package io.assent.participant.internal.jdbc;

import static org.springframework.transaction.TransactionDefinition.ISOLATION_DEFAULT;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_READ_COMMITTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.TIMEOUT_DEFAULT;

import io.assent.participant.internal.advice.SpringTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The Spring transaction around a method with one of the SDK's annotations. It applies the isolation level and the
 * timeout of the transactions that join it.
 *
 * <p>Spring ignores both attributes when a transaction joins another. A service method would therefore lose them as soon
 * as its caller receives an annotation. This class restores them for a transaction that joins directly, and so would
 * otherwise be the outermost one. Transactions inside that one follow Spring's rule.
 *
 * <p>The timeout ends with the joining transaction. The level stays until the database transaction ends, and can change
 * only before the application's first statement. A level that the application has declared is never lowered.
 *
 * <p>An instance is confined to its thread.
 */
public final class EnclosingTransaction implements AutoCloseable {

    private static final ThreadLocal<@Nullable EnclosingTransaction> CURRENT = new ThreadLocal<>();

    private final @Nullable EnclosingTransaction outer = CURRENT.get();
    private final EnclosingMethod method;
    private final Supplier<@Nullable Connection> connection;

    /** The connection holder or persistence context that identifies the transaction, if its manager reveals one. */
    private final @Nullable ResourceHolderSupport resource;

    /** Reports whether the latest transaction that has joined directly has ended. */
    private BooleanSupplier joinedHasEnded = () -> true;

    /** The connection's default level, if a joining transaction has lowered it. Those without a level need it. */
    private int defaultLevel = ISOLATION_DEFAULT;

    /** Becomes this thread's innermost enclosing transaction, until it is closed. */
    EnclosingTransaction(
            EnclosingMethod method, PlatformTransactionManager manager, Supplier<@Nullable Connection> connection) {
        this.method = method;
        this.connection = connection;
        this.resource = resourceOf(manager);
        CURRENT.set(this);
    }

    private static @Nullable ResourceHolderSupport resourceOf(PlatformTransactionManager manager) {
        return manager instanceof ResourceTransactionManager resources
                        && TransactionSynchronizationManager.getResource(resources.getResourceFactory())
                                instanceof ResourceHolderSupport holder
                ? holder
                : null;
    }

    /** Returns whether this thread has an enclosing transaction, even a suspended one. */
    public static boolean exists() {
        return CURRENT.get() != null;
    }

    /** Returns whether this thread has an enclosing transaction that is not suspended. */
    public static boolean isActive() {
        EnclosingTransaction current = CURRENT.get();
        return current != null
                && current.resource != null
                && TransactionSynchronizationManager.getResourceMap().containsValue(current.resource);
    }

    /** Returns whether this thread would be in a Spring transaction even without the SDK's annotations. */
    public static boolean isDeclared() {
        EnclosingTransaction current = CURRENT.get();
        if (current == null || !isActive()) {
            return TransactionSynchronizationManager.isActualTransactionActive();
        }
        for (EnclosingTransaction each = current; each != null; each = each.outer) {
            if (each.resource == current.resource
                    && (each.method.isTransactional() || !each.joinedHasEnded.getAsBoolean())) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether this thread's Spring transaction would have begun at the same point without the SDK. */
    public static boolean isBegunByApplication() {
        EnclosingTransaction first = CURRENT.get();
        if (first == null) {
            return TransactionSynchronizationManager.isActualTransactionActive();
        }
        while (first.outer != null && first.outer.resource == first.resource) {
            first = first.outer;
        }
        return first.method.isTransactional() && isActive();
    }

    /** Returns whether Spring runs a method with this declaration in a transaction, even if its caller has none. */
    public static boolean begins(@Nullable TransactionDefinition declared) {
        return declared != null
                && (joins(declared)
                        || declared.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    }

    /** Returns whether the propagation joins. {@code SUPPORTS} does not count, as it never applies its attributes. */
    public static boolean joins(TransactionDefinition definition) {
        int propagation = definition.getPropagationBehavior();
        return propagation == PROPAGATION_REQUIRED
                || propagation == PROPAGATION_NESTED
                || propagation == PROPAGATION_MANDATORY;
    }

    /**
     * Applies the attributes of a transaction that is beginning, if it joins an enclosing transaction directly.
     *
     * @param ended reports whether the transaction has ended
     */
    public static void join(
            PlatformTransactionManager manager, TransactionDefinition definition, BooleanSupplier ended) {
        if (!joins(definition)) {
            return;
        }
        for (EnclosingTransaction each = CURRENT.get(); each != null; each = each.outer) {
            ResourceHolderSupport holder = each.resource;
            if (holder != null && holder == resourceOf(manager)) {
                each.admit(definition, ended, holder);
                return;
            }
        }
    }

    private void admit(TransactionDefinition definition, BooleanSupplier ended, ResourceHolderSupport holder) {
        if (!joinedHasEnded.getAsBoolean() || method.name().equals(definition.getName())) {
            return;
        }
        if (definition.getPropagationBehavior() != PROPAGATION_MANDATORY
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            method.reportWidened(definition.getName());
        }
        int level = definition.getIsolationLevel() == ISOLATION_DEFAULT ? defaultLevel : definition.getIsolationLevel();
        int timeout = definition.getTimeout();
        Connection own = level == ISOLATION_DEFAULT && timeout == TIMEOUT_DEFAULT ? null : connection.get();
        try {
            if (own != null && own.isWrapperFor(IsolationControl.class)) {
                if (level != ISOLATION_DEFAULT) {
                    applyIsolation(own, level, definition.getName());
                }
                if (timeout > TIMEOUT_DEFAULT) {
                    own.unwrap(StatementDeadline.class).begin(timeout, ended, holder::setRollbackOnly);
                }
            }
        } catch (SQLException e) {
            throw new CannotCreateTransactionException(
                    "Failed to change the isolation level of the transaction of " + method.name(), e);
        }
        joinedHasEnded = ended; // Only now, because a transaction that fails to begin never ends.
    }

    private void applyIsolation(Connection own, int wanted, @Nullable String joining) throws SQLException {
        IsolationControl control = own.unwrap(IsolationControl.class);
        int actual = own.getTransactionIsolation();
        // The level also applies to the work that follows, which must not read uncommitted data.
        int level = Math.max(wanted, Math.min(actual, ISOLATION_READ_COMMITTED));
        if (level == actual || (level < actual && (method.declaresIsolation() || control.isDeclared()))) {
            return;
        }
        // A method with @Transactional may have relied on the default level before it received the SDK's annotation.
        if ((level < actual && method.isTransactional()) || !control.changeTo(level)) {
            method.reportIgnored(
                    joining, SpringTransactions.isolationOf(level), SpringTransactions.isolationOf(actual));
            return;
        }
        if (level < actual) {
            defaultLevel = actual;
        }
        // A manager that validates joining transactions compares their level with this one.
        TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(level);
    }

    @Override
    public void close() {
        CURRENT.set(outer);
    }
}
