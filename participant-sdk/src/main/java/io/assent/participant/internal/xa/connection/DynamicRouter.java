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
import java.util.Map;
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
 * Supports the router of baomidou's dynamic-datasource, and runs only if that library is present. The router maps keys
 * to data sources, its <em>entries</em>, and {@code @DS} puts a key on the thread. The primary entry is the
 * participant's database. This class acts at three points:
 *
 * <ol>
 *   <li>At startup, it intercepts the pools inside the router, because they are not beans.
 *   <li>When a thread with a branch opens a connection, it selects the primary in place of a replica, which would not
 *       show the branch's changes.
 *   <li>It rejects a statement for which {@code @DS} or {@code @DSTransactional} has lost its effect. Both lose it
 *       silently inside a Spring transaction, such as the one that the SDK begins for a branch or a saga step. The
 *       statements of a {@code @DS} method would run in the wrong database, and those of a failed
 *       {@code @DSTransactional} method would not be rolled back.
 * </ol>
 */
final class DynamicRouter {

    static final String TYPE = "com.baomidou.dynamic.datasource.DynamicRoutingDataSource";

    /** The router's key for its primary pool. */
    private static final String PRIMARY = "";

    /** Where an entry leads, compared with the participant's database. */
    private enum Destination {
        PRIMARY_POOL,
        /** A data source in front of the primary pool, which may select a tenant on each connection. */
        WRAPPER_OF_PRIMARY,
        REPLICA,
        OTHER_DATABASE
    }

    private final DynamicRoutingDataSource router;
    private final UnitOfWorkTracker units;

    /** The interception of the primary pool, or null unless the router is a participant's data source. */
    private volatile @Nullable WatchedDataSource participantSource;

    private DynamicRouter(DynamicRoutingDataSource router, UnitOfWorkTracker units) {
        this.router = router;
        this.units = units;
    }

    /** Intercepts the router's current pools, and adds the guards to the proxy that is being built for it. */
    static void install(DataSource target, ProxyFactory proxy, UnitOfWorkTracker units, ReplicaDetector replicas) {
        DynamicRoutingDataSource router = (DynamicRoutingDataSource) target;
        Map<String, DataSource> entries = router.getDataSources();
        entries.replaceAll(
                (name, entry) -> intercept(entry, pool -> DataSourceProxies.watch(pool, name, units, replicas)));
        // A group has its own references to its members, which are replaced with the intercepted entries.
        for (GroupDataSource group : router.getGroupDataSources().values()) {
            group.getDataSourceMap().replaceAll(entries::getOrDefault);
        }
        DynamicRouter guards = new DynamicRouter(router, units);
        proxy.addAdvice((MethodInterceptor)
                call -> DataSourceProxies.opensConnection(call) ? guards.connection(call) : call.proceed());
    }

    /** Returns the entry with its pool intercepted. An {@link ItemDataSource} is the library's wrapper of a pool. */
    private static DataSource intercept(DataSource entry, UnaryOperator<DataSource> watch) {
        if (!(entry instanceof ItemDataSource item)) {
            return watch.apply(entry);
        }
        boolean p6spyIsOutermost = Boolean.TRUE.equals(item.getP6spy()) && !Boolean.TRUE.equals(item.getSeata());
        if (p6spyIsOutermost) {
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
        boolean namesAnEntry = router.getDataSources().containsKey(name);
        if (!namesAnEntry && group != null && group.size() > 1) {
            throw new StartupRefusedException(
                    "The primary data source \"" + name + "\" is a group, but a participant has exactly one database.",
                    "Set spring.datasource.dynamic.primary to one of "
                            + new TreeSet<>(group.getDataSourceMap().keySet()) + ".");
        }
        participantSource = pool;
    }

    /**
     * Opens a connection of the entry that the thread's key selects. If that entry is a replica, a thread with a branch
     * gets a connection of the primary instead.
     */
    private Connection connection(MethodInvocation call) throws SQLException {
        WatchedDataSource participant = participantSource;
        if (participant == null || !participant.readsFromBranch()) {
            return openSelected(call);
        }
        if (isInDsTransactional()) {
            throw dsTransactionalError(); // The router would keep the connection, and hide its commit and its close.
        }
        DataSource entry = router.getDataSource(currentKey());
        return switch (destinationOf(entry, participant)) {
            case PRIMARY_POOL, REPLICA -> openPrimary(call);
            // The wrapper must run to select its tenant. It obtains the branch's connection from the primary pool.
            case WRAPPER_OF_PRIMARY -> openSelected(call);
            case OTHER_DATABASE -> {
                checkOtherDatabase(entry, participant);
                yield openSelected(call);
            }
        };
    }

    private Destination destinationOf(DataSource entry, WatchedDataSource participant) throws SQLException {
        DataSource pool = poolOf(entry);
        if (RoutedPools.hasSamePool(pool, primaryPool())) {
            return RoutedPools.isSame(pool, primaryPool()) ? Destination.PRIMARY_POOL : Destination.WRAPPER_OF_PRIMARY;
        }
        return participant.hasReplica(pool) ? Destination.REPLICA : Destination.OTHER_DATABASE;
    }

    /**
     * Rejects another database inside a unit of work, because the branch would not include that work. An entry that the
     * library has not created is allowed: it may be the bean of another participant, which has its own checks.
     */
    private void checkOtherDatabase(DataSource entry, WatchedDataSource participant) {
        boolean createdByLibrary = entry instanceof ItemDataSource;
        if (createdByLibrary && units.position() == WorkPosition.IN_UNIT) {
            throw otherDatabaseError(currentKey(), participant);
        }
    }

    private Connection openPrimary(MethodInvocation call) throws SQLException {
        DynamicDataSourceContextHolder.push(PRIMARY);
        try {
            return openSelected(call);
        } finally {
            DynamicDataSourceContextHolder.poll();
        }
    }

    /** Lets the router open a connection by the thread's key, and has each of its statements checked. */
    private Connection openSelected(MethodInvocation call) throws SQLException {
        String key = currentKey();
        Connection connection = DataSourceProxies.proceed(call);
        return RoutedConnection.of(connection, this, sql -> checkStatement(connection, key, sql));
    }

    /**
     * Rejects a statement for which one of the router's annotations has lost its effect.
     *
     * @param openedWith the key that the thread had when it opened the connection
     */
    private void checkStatement(Connection connection, String openedWith, String sql) throws SQLException {
        WatchedDataSource participant = participantSource;
        if (participant == null) {
            return;
        }
        checkDsTransactional(connection, participant, sql);
        String key = currentKey();
        boolean keyHasChanged = !key.equals(openedWith);
        if (keyHasChanged && sdkIgnoresKey(connection, key)) {
            checkIgnoredKey(key, openedWith, participant, connection, sql);
        }
    }

    /** Rejects a write that {@code @DSTransactional} would commit apart from the branch or the saga step. */
    private static void checkDsTransactional(Connection connection, WatchedDataSource participant, String sql) {
        if (isInDsTransactional()
                && writesNeedSpringTransaction(connection, participant)
                && SqlEffect.of(sql) == SqlEffect.CHANGES) {
            throw dsTransactionalError();
        }
    }

    /** Returns whether a write made now would have to be part of the Spring transaction of a branch or a saga step. */
    private static boolean writesNeedSpringTransaction(Connection connection, WatchedDataSource participant) {
        if (RoutedConnection.isEnclosed(connection)) {
            return true; // One of the SDK's annotations has begun that transaction.
        }
        if (TransactionContext.current() == null) {
            return WriteConfinement.awaitsFirstWrite(); // True while a saga step is about to insert its record.
        }
        boolean writeIsIndependent = participant.outsideRules().mayChange();
        return !writeIsIndependent;
    }

    /**
     * Returns whether a statement misses the database of the thread's new key only because of the SDK. An annotation of
     * the SDK begins a transaction, which holds one connection for all statements. Without the annotation, the
     * statement would have obtained its own connection for the new key.
     */
    private static boolean sdkIgnoresKey(Connection connection, String key) throws SQLException {
        if (!RoutedConnection.isEnclosed(connection)) {
            return false; // The application's own transaction or connection ignores the key without the SDK too.
        }
        // The application has taken this connection under a key, and still uses it after removing that key.
        boolean hasNoKey = key.equals(PRIMARY);
        boolean keptByApplication = hasNoKey && connection.getAutoCommit();
        return !keptByApplication;
    }

    /**
     * Checks a statement whose key is ignored, because its transaction already has a connection. The statement may run
     * there if both keys select the same pool, or if the participant's database can stand in for the selected one.
     */
    private void checkIgnoredKey(
            String key, String openedWith, WatchedDataSource participant, Connection connection, String sql)
            throws SQLException {
        DataSource selected = poolOf(router.getDataSource(key));
        DataSource actual = poolOf(router.getDataSource(openedWith));
        if (RoutedPools.isSame(selected, actual)) {
            return;
        }
        boolean runsOnPrimary = RoutedPools.hasSamePool(actual, primaryPool());
        if (!runsOnPrimary) {
            throw cannotSwitchError(openedWith);
        }
        if (!participant.canReplace(selected, actual, connection, sql)) {
            throw otherDatabaseError(key, participant);
        }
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

    private static boolean isInDsTransactional() {
        return com.baomidou.dynamic.datasource.tx.TransactionContext.getXID() != null;
    }

    private static WorkOutsideBranchException dsTransactionalError() {
        return new WorkOutsideBranchException("A @DSTransactional method cannot take part in a distributed transaction"
                + " or a saga step, because it commits and rolls back without Spring's transaction manager. Replace"
                + " the annotation with @Transactional(rollbackFor = Exception.class).");
    }

    private static WorkOutsideBranchException cannotSwitchError(String openedWith) {
        return new WorkOutsideBranchException("The transaction runs on the data source \"" + openedWith
                + "\", and cannot switch to another. Remove @DS(\"" + openedWith
                + "\") from the method that begins it.");
    }

    private static WorkOutsideBranchException otherDatabaseError(String key, WatchedDataSource participant) {
        return new WorkOutsideBranchException("@DS selects the data source \"" + key + "\", but the participant's"
                + " database is \"" + participant.name() + "\". If the service changes only \"" + key + "\", set"
                + " spring.datasource.dynamic.primary=" + key
                + ". For queries, and for writes that may survive an abort, add"
                + " @Transactional(propagation = NOT_SUPPORTED) to the @DS method. To change both databases, use a"
                + " separate DataSource bean in place of @DS, and declare it in assent.participant.databases. "
                + RoutedPools.REPLICA_HINT);
    }
}
