package io.assent.participant.internal.xa.connection;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * Guards Spring's {@link AbstractRoutingDataSource}, which maps a key on the thread to one of its <em>entries</em>,
 * each a data source. The router reads the key only when a transaction takes its connection. A unit of work or a saga
 * step runs in one Spring transaction, together with the methods that join it. If one of those methods selected another
 * database, it would therefore silently use its caller's. This class rejects the statements of such a method.
 *
 * @param name the name of the router's bean
 */
record SpringRouter(AbstractRoutingDataSource router, String name) {

    static final String TYPE = "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource";

    private static final Method CURRENT_KEY = Objects.requireNonNull(
            ReflectionUtils.findMethod(AbstractRoutingDataSource.class, "determineCurrentLookupKey"));

    static {
        ReflectionUtils.makeAccessible(CURRENT_KEY);
    }

    /** Adds the guard to the proxy that is being built for the router. */
    static void install(DataSource target, String name, ProxyFactory proxy) {
        SpringRouter guard = new SpringRouter((AbstractRoutingDataSource) target, name);
        proxy.addAdvice((MethodInterceptor) call -> {
            if (!DataSourceProxies.opensConnection(call)) {
                return call.proceed();
            }
            // A lazy proxy asks for the connection only when its transaction is already active.
            boolean openedAtBegin = !TransactionSynchronizationManager.isActualTransactionActive();
            Connection connection = DataSourceProxies.proceed(call);
            return RoutedConnection.of(connection, guard, new EntryCheck(guard, connection, openedAtBegin));
        });
    }

    /**
     * Checks the statements of one connection. It compares the entry that has opened the connection with the entry that
     * a statement would use without the SDK. The latter depends on how the Spring transaction has begun:
     *
     * <ul>
     *   <li>If the application has begun the transaction and has taken the connection at once, both entries are the
     *       same.
     *   <li>If the application has begun the transaction behind a lazy connection proxy, all statements would use the
     *       entry that the first one has selected.
     *   <li>Otherwise, as when an annotation of the SDK has begun the transaction, each statement would use the entry
     *       of the thread's current key.
     * </ul>
     */
    private static final class EntryCheck implements RoutedConnection.StatementCheck {

        private final SpringRouter guard;
        private final Connection connection;

        /** Whether the connection was opened before its transaction became active, as without a lazy proxy. */
        private final boolean openedAtBegin;

        /**
         * The entry that has opened the connection, or null if that is unknown. A router may return another key each
         * time it is asked, so this entry is determined only in a distributed transaction, or when a saga step begins.
         */
        private volatile @Nullable DataSource openingEntry;

        /** The entry that the latest statement would have used without the SDK, or null if no key has selected one. */
        private volatile @Nullable DataSource selected;

        /** Whether the application's own transaction has had its first statement, which fixes {@link #selected}. */
        private volatile boolean hadFirstStatement;

        EntryCheck(SpringRouter guard, Connection connection, boolean openedAtBegin) {
            this.guard = guard;
            this.connection = connection;
            this.openedAtBegin = openedAtBegin;
            this.openingEntry = TransactionContext.current() == null ? null : guard.selectedOrDefaultEntry();
        }

        @Override
        public void before(String sql) throws SQLException {
            // The first write of a saga step is the SDK's insert of the step's record, not the application's.
            boolean stepIsBeginning = WriteConfinement.awaitsFirstWrite();
            if (stepIsBeginning && TransactionContext.current() == null) {
                openingEntry = guard.selectedOrDefaultEntry();
            }
            boolean begunByApplication = EnclosingTransaction.isBegunByApplication();
            if (begunByApplication && openedAtBegin) {
                return; // Spring ignores later keys, as it would without the SDK.
            }
            WatchedDataSource actual = guardedSource(connection);
            if (actual == null) {
                return;
            }
            boolean keepsFirstKey = begunByApplication && hadFirstStatement;
            if (!keepsFirstKey) {
                selected = guard.selectedEntry();
            }
            rejectOtherDatabase(selected, actual, sql);
            hadFirstStatement = begunByApplication && !stepIsBeginning;
        }

        private void rejectOtherDatabase(@Nullable DataSource wanted, WatchedDataSource actual, String sql)
                throws SQLException {
            DataSource opening = openingEntry;
            if (wanted == null || wanted.equals(opening)) {
                return;
            }
            // An entry without a known URL cannot be compared, and passes.
            boolean comparable = PoolSettings.of(wanted).url() != null;
            if (comparable && !actual.canReplace(wanted, opening, connection, sql)) {
                throw guard.otherDatabaseError(actual);
            }
        }
    }

    /** Returns the data source that has opened the connection, or null if its statements need no check. */
    private static @Nullable WatchedDataSource guardedSource(Connection connection) throws SQLException {
        WatchedDataSource actual =
                RoutedConnection.isEnclosed(connection) ? WatchedDataSource.behind(connection) : null;
        if (actual == null || DataSourceChain.isRouting(actual.target())) {
            return null; // The transaction is not the SDK's, or there is no single intercepted pool to compare with.
        }
        if (!actual.hasParticipant()
                && (connection.getAutoCommit() || TransactionSynchronizationManager.isCurrentTransactionReadOnly())) {
            return null; // The router may spread these queries over several replicas.
        }
        return actual;
    }

    private WorkOutsideBranchException otherDatabaseError(WatchedDataSource actual) {
        return new WorkOutsideBranchException("The router \"" + name + "\" selects another database, but the"
                + " transaction runs on \"" + actual.name() + "\" and cannot switch. For queries, and for writes"
                + " that may survive an abort, add @Transactional(propagation = NOT_SUPPORTED) to the method that"
                + " selects it. To change both databases, declare the other in assent.participant.databases, and"
                + " use it without the router. " + RoutedPools.REPLICA_HINT);
    }

    private @Nullable DataSource selectedOrDefaultEntry() {
        DataSource selected = selectedEntry();
        return selected == null ? router.getResolvedDefaultDataSource() : selected;
    }

    /**
     * Returns the entry that the application selects by a key, or null. This method hides Spring's read-only flag while
     * it asks the router for the key. A router may choose a replica because of that flag, which does not count as a
     * selection by the application.
     */
    private @Nullable DataSource selectedEntry() {
        boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
        try {
            Object key = ReflectionUtils.invokeMethod(CURRENT_KEY, router);
            return key == null ? null : router.getResolvedDataSources().get(key);
        } catch (RuntimeException e) {
            return null; // The application has cleared its key, which the open transaction no longer needs.
        } finally {
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
        }
    }
}
