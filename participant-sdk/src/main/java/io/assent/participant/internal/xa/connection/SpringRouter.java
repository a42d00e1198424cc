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
import java.util.concurrent.atomic.AtomicReference;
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
            // Outside a transaction or a step, the key is not read, because it may change with every call.
            AtomicReference<@Nullable DataSource> opened =
                    new AtomicReference<>(TransactionContext.current() == null ? null : guard.currentEntry());
            return RoutedConnection.of(connection, guard, sql -> {
                if (TransactionContext.current() == null && WriteConfinement.awaitsFirstWrite()) {
                    opened.set(guard.currentEntry()); // A step is about to write its record.
                }
                // Without the SDK, the application's own transaction would also keep this connection.
                if (!atBegin || !EnclosingTransaction.isBegunByApplication()) {
                    guard.check(connection, opened.get(), sql);
                }
            });
        });
    }

    private @Nullable DataSource currentEntry() {
        DataSource selected = selectedPool();
        return selected == null ? router.getResolvedDefaultDataSource() : selected;
    }

    private void check(Connection connection, @Nullable DataSource opened, String sql) throws SQLException {
        WatchedDataSource actual =
                RoutedConnection.isEnclosed(connection) ? WatchedDataSource.behind(connection) : null;
        if (actual == null || DataSourceChain.isRouting(actual.target())) {
            return;
        }
        if (!actual.hasParticipant()
                && (connection.getAutoCommit() || TransactionSynchronizationManager.isCurrentTransactionReadOnly())) {
            return; // The router may spread these queries over several replicas.
        }
        DataSource selected = selectedPool();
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
