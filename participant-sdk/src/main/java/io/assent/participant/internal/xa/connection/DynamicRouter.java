package io.assent.participant.internal.xa.connection;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.ds.GroupDataSource;
import com.baomidou.dynamic.datasource.ds.ItemDataSource;
import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.WorkPosition;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.DirectFieldAccessor;

/**
 * Supports the router of baomidou's dynamic-datasource, whose primary pool is the participant's database. This class
 * runs only if that library is present.
 *
 * <p>The router's pools are not beans, so this class intercepts them inside the router. It also guards two annotations
 * that silently lose their effect in a Spring transaction, and so when a caller becomes a branch or a step. The
 * statements of a {@code @DS} method would run in the wrong database, and those of a failed {@code @DSTransactional}
 * method would not be rolled back.
 */
final class DynamicRouter {

    static final String TYPE = "com.baomidou.dynamic.datasource.DynamicRoutingDataSource";

    /** The router's key for its primary pool. */
    private static final String PRIMARY = "";

    private final DynamicRoutingDataSource router;
    private final UnitOfWorkTracker units;

    /** The primary pool, or null unless the router is a participant's data source. */
    private volatile @Nullable WatchedDataSource primary;

    private DynamicRouter(DynamicRoutingDataSource router, UnitOfWorkTracker units) {
        this.router = router;
        this.units = units;
    }

    /** Intercepts the router's current pools, and adds the guards to the proxy that is being built for it. */
    static void install(DataSource target, ProxyFactory proxy, UnitOfWorkTracker units, ReplicaDetector replicas) {
        DynamicRoutingDataSource router = (DynamicRoutingDataSource) target;
        router.getDataSources()
                .replaceAll((name, entry) ->
                        intercept(entry, pool -> WatchedDataSource.watch(pool, name, units, replicas)));
        for (GroupDataSource group : router.getGroupDataSources().values()) {
            group.getDataSourceMap().replaceAll(router.getDataSources()::getOrDefault);
        }
        DynamicRouter guards = new DynamicRouter(router, units);
        proxy.addAdvice((MethodInterceptor)
                call -> call.getMethod().getName().equals("getConnection") ? guards.connection(call) : call.proceed());
    }

    private static DataSource intercept(DataSource entry, UnaryOperator<DataSource> watch) {
        if (!(entry instanceof ItemDataSource item)) {
            return watch.apply(entry);
        }
        if (Boolean.TRUE.equals(item.getP6spy()) && !Boolean.TRUE.equals(item.getSeata())) {
            // P6Spy stays in front, so that it logs the statements of branches. It has no setter for its target.
            new DirectFieldAccessor(item.getDataSource())
                    .setPropertyValue("realDataSource", watch.apply(item.getRealDataSource()));
        } else {
            item.setDataSource(watch.apply(item.getDataSource()));
        }
        return item;
    }

    /**
     * Enables the guards, because the router's primary pool is about to become a participant's database.
     *
     * @throws StartupRefusedException if the primary is a group of several pools
     */
    void bindTo(WatchedDataSource pool) {
        // The name of the primary has no public getter.
        String name = String.valueOf(new DirectFieldAccessor(router).getPropertyValue("primary"));
        GroupDataSource group = router.getGroupDataSources().get(name);
        if (group != null && group.size() > 1 && !router.getDataSources().containsKey(name)) {
            throw new StartupRefusedException(
                    "The primary data source \"" + name + "\" is a group, but a participant has exactly one database.",
                    "Set spring.datasource.dynamic.primary to one of "
                            + new TreeSet<>(group.getDataSourceMap().keySet()) + ".");
        }
        primary = pool;
    }

    private Connection connection(MethodInvocation call) throws SQLException {
        WatchedDataSource own = primary;
        if (own == null || !own.readsFromBranch() || !mustUsePrimary(own)) {
            return open(call);
        }
        DynamicDataSourceContextHolder.push(PRIMARY);
        try {
            return open(call);
        } finally {
            DynamicDataSourceContextHolder.poll();
        }
    }

    private Connection open(MethodInvocation call) throws SQLException {
        String key = currentKey();
        Connection connection = WatchedDataSource.proceed(call);
        return RoutedConnection.of(connection, this, sql -> check(connection, key, sql));
    }

    /** Returns whether the selected pool has the primary's data, but would not show the branch's changes. */
    private boolean mustUsePrimary(WatchedDataSource own) throws SQLException {
        if (isInRouterTransaction()) {
            throw routerTransaction(); // The router would keep the connection, and hide its commit and its close.
        }
        DataSource selected = router.getDataSource(currentKey());
        if (RoutedPools.hasSamePool(poolOf(selected), primaryPool())) {
            // A wrapper of the primary must run, because it may select a tenant on the branch's connection.
            return RoutedPools.isSame(poolOf(selected), primaryPool());
        }
        if (own.hasReplica(poolOf(selected))) {
            return true;
        }
        // Any other entry may be the bean of an additional participant, and then decides for itself.
        if (selected instanceof ItemDataSource && units.position() == WorkPosition.IN_UNIT) {
            throw otherDatabase(currentKey(), own);
        }
        return false;
    }

    /** Rejects a statement for which one of the router's annotations has lost its effect. */
    private void check(Connection connection, String openedWith, String sql) throws SQLException {
        WatchedDataSource own = primary;
        if (own == null) {
            return;
        }
        if (isInRouterTransaction()
                && (RoutedConnection.isEnclosed(connection) || mustBeEnclosed(own))
                && SqlEffect.of(sql) == SqlEffect.CHANGES) {
            throw routerTransaction();
        }
        String key = currentKey();
        // Without a transaction, the application has chosen the database when it took the connection.
        if (key.equals(openedWith)
                || !RoutedConnection.isEnclosed(connection)
                || (key.equals(PRIMARY) && connection.getAutoCommit())) {
            return;
        }
        DataSource selected = poolOf(router.getDataSource(key));
        DataSource actual = poolOf(router.getDataSource(openedWith));
        if (RoutedPools.isSame(selected, actual)) {
            return;
        }
        if (!RoutedPools.hasSamePool(actual, primaryPool())) {
            throw new WorkOutsideBranchException("The transaction runs on the data source \"" + openedWith
                    + "\", and cannot switch to another. Remove @DS(\"" + openedWith
                    + "\") from the method that begins it.");
        }
        if (!own.canReplace(selected, actual, connection, sql)) {
            throw otherDatabase(key, own);
        }
    }

    /** Returns whether a write made now would have to be part of a branch or of a step that is beginning. */
    private static boolean mustBeEnclosed(WatchedDataSource own) {
        return TransactionContext.current() == null ? WriteConfinement.awaitsFirstWrite() : !own.mayChange();
    }

    private DataSource primaryPool() {
        return poolOf(router.getDataSource(PRIMARY));
    }

    private static DataSource poolOf(DataSource entry) {
        return entry instanceof ItemDataSource item ? item.getRealDataSource() : entry;
    }

    private static String currentKey() {
        return Objects.requireNonNullElse(DynamicDataSourceContextHolder.peek(), PRIMARY);
    }

    private static boolean isInRouterTransaction() {
        return com.baomidou.dynamic.datasource.tx.TransactionContext.getXID() != null;
    }

    private static WorkOutsideBranchException routerTransaction() {
        return new WorkOutsideBranchException("A @DSTransactional method cannot take part in a distributed transaction"
                + " or a saga step, because it commits and rolls back without Spring's transaction manager. Replace"
                + " the annotation with @Transactional(rollbackFor = Exception.class).");
    }

    private static WorkOutsideBranchException otherDatabase(String key, WatchedDataSource own) {
        return new WorkOutsideBranchException("@DS selects the data source \"" + key + "\", but the participant's"
                + " database is \"" + own.name() + "\". If the service changes only \"" + key + "\", set"
                + " spring.datasource.dynamic.primary=" + key
                + ". For queries, and for writes that may survive an abort, add"
                + " @Transactional(propagation = NOT_SUPPORTED) to the @DS method. To change both databases, use a"
                + " separate DataSource bean in place of @DS, and declare it in assent.participant.databases. "
                + RoutedPools.REPLICA_HINT);
    }
}
