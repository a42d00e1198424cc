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
 * Guards Spring's {@link AbstractRoutingDataSource}, which routes only when a transaction begins. A method that selects
 * a database would silently use its caller's once that caller has become a branch or a step.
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
            if (!call.getMethod().getName().equals("getConnection")) {
                return call.proceed();
            }
            // A lazy proxy asks for the connection only when its transaction is already active.
            boolean atBegin = !TransactionSynchronizationManager.isActualTransactionActive();
            Connection connection = WatchedDataSource.proceed(call);
            return RoutedConnection.of(connection, guard, new Selection(guard, connection, atBegin));
        });
    }

    /** Compares the entry that has opened one connection with the entry that its statements would use without the SDK. */
    private static final class Selection implements RoutedConnection.StatementCheck {

        private final SpringRouter guard;
        private final Connection connection;
        private final boolean openedAtBegin;
        private volatile @Nullable DataSource opened;

        /** Whether the application's own transaction has had a statement, at which a lazy proxy fixes the entry. */
        private volatile boolean fixed;

        private volatile @Nullable DataSource selected;

        Selection(SpringRouter guard, Connection connection, boolean openedAtBegin) {
            this.guard = guard;
            this.connection = connection;
            this.openedAtBegin = openedAtBegin;
            // Outside a transaction or a step, the key is not read, because it may change with every call.
            this.opened = TransactionContext.current() == null ? null : guard.currentEntry();
        }

        @Override
        public void before(String sql) throws SQLException {
            boolean beforeRecord = WriteConfinement.awaitsFirstWrite();
            if (beforeRecord && TransactionContext.current() == null) {
                opened = guard.currentEntry(); // A step is about to write its record.
            }
            boolean ownTransaction = EnclosingTransaction.isBegunByApplication();
            if (openedAtBegin && ownTransaction) {
                return; // Without the SDK, that transaction would also keep this connection.
            }
            WatchedDataSource actual = guardedSource(connection);
            if (actual == null) {
                return;
            }
            if (!fixed || !ownTransaction) {
                selected = guard.selectedPool();
            }
            guard.check(actual, selected, opened, connection, sql);
            fixed = ownTransaction && !beforeRecord;
        }
    }

    private @Nullable DataSource currentEntry() {
        DataSource selected = selectedPool();
        return selected == null ? router.getResolvedDefaultDataSource() : selected;
    }

    /** Returns the data source that has opened the connection, or null if its statements need no check. */
    private static @Nullable WatchedDataSource guardedSource(Connection connection) throws SQLException {
        WatchedDataSource actual =
                RoutedConnection.isEnclosed(connection) ? WatchedDataSource.behind(connection) : null;
        if (actual == null || DataSourceChain.isRouting(actual.target())) {
            return null;
        }
        if (!actual.hasParticipant()
                && (connection.getAutoCommit() || TransactionSynchronizationManager.isCurrentTransactionReadOnly())) {
            return null; // The router may spread these queries over several replicas.
        }
        return actual;
    }

    private void check(
            WatchedDataSource actual,
            @Nullable DataSource selected,
            @Nullable DataSource opened,
            Connection connection,
            String sql)
            throws SQLException {
        if (selected != null
                && !selected.equals(opened)
                && PoolSettings.of(selected).url() != null
                && !actual.canReplace(selected, opened, connection, sql)) {
            throw new WorkOutsideBranchException("The router \"" + name + "\" selects another database, but the"
                    + " transaction runs on \"" + actual.name() + "\" and cannot switch. For queries, and for writes"
                    + " that may survive an abort, add @Transactional(propagation = NOT_SUPPORTED) to the method that"
                    + " selects it. To change both databases, declare the other in assent.participant.databases, and"
                    + " use it without the router. " + RoutedPools.REPLICA_HINT);
        }
    }

    /** Returns the pool that the application selects by a key, whatever Spring's read-only flag says, or null. */
    private @Nullable DataSource selectedPool() {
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
