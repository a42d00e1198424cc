package io.assent.participant.internal.xa.connection;

import io.assent.participant.DatabaseGuard;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.context.LateCommitWarning;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.BranchVisibility;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import io.assent.participant.internal.xa.spring.OutsideWorkErrors;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.WorkPosition;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Decides which connection a {@code DataSource} of the application returns.
 *
 * <p>A participant's data source returns the branch's connection inside a unit of work, and also outside of one if
 * the branch has earlier work that a query must see. Any other connection comes from the pool and may only read during
 * a distributed transaction.
 */
public final class WatchedDataSource {

    @FunctionalInterface
    interface ConnectionSource {
        Connection open() throws SQLException;
    }

    private final DataSource target;
    private final String name;
    private final UnitOfWorkTracker units;
    private final BranchVisibility visibility;
    private final ReplicaDetector replicas;
    private final OutsideWorkErrors outsideWork;
    private final LateCommitWarning independentQueries = new LateCommitWarning(
            "ran a query under REQUIRES_NEW or NOT_SUPPORTED",
            "Remove that propagation, and add @Branch if the method writes.");
    private final LateCommitWarning queriesOfOtherThreads = new LateCommitWarning(
            "ran a query on another thread", "Run the query on the request's thread, and pass its result on.");
    private volatile DatabaseGuard guard = DatabaseGuard.NONE;
    private volatile @Nullable Owner owner;

    /** The participant whose data source this is. */
    private record Owner(String participant, DatabaseTraits traits, RoutedPools pools, TenantProbe tenants) {}

    private WatchedDataSource(DataSource target, String name, UnitOfWorkTracker units, ReplicaDetector replicas) {
        this.target = target;
        this.name = name;
        this.units = units;
        this.visibility = new BranchVisibility(units);
        this.replicas = replicas;
        this.outsideWork = new OutsideWorkErrors(units);
    }

    /** Returns a proxy of the data source. It has the same class, if that class can be extended. */
    static DataSource watch(DataSource target, String name, UnitOfWorkTracker units, ReplicaDetector replicas) {
        if (target instanceof InterceptedDataSource) {
            return target;
        }
        WatchedDataSource watched = new WatchedDataSource(target, name, units, replicas);
        ClassLoader targetLoader = target.getClass().getClassLoader();
        boolean visible =
                ClassUtils.isVisible(InterceptedDataSource.class, targetLoader); // False for a server's own pool.
        ProxyFactory proxy = new ProxyFactory(target);
        proxy.addInterface(InterceptedDataSource.class);
        proxy.setProxyTargetClass(visible && AnnotationPointcuts.canBeSubclassed(target.getClass()));
        if (isDynamicRouter(target)) {
            DynamicRouter.install(target, proxy, units, replicas);
        } else if (isRouter(target, SpringRouter.TYPE)) {
            SpringRouter.install(target, name, proxy);
        }
        proxy.addAdvice((MethodInterceptor)
                call -> "getConnection".equals(call.getMethod().getName())
                        ? ConnectionSubclass.of(call.getMethod().getReturnType(), watched.connection(call))
                        : call.proceed());
        return (DataSource) proxy.getProxy(visible ? targetLoader : InterceptedDataSource.class.getClassLoader());
    }

    /** Returns whether this is the router of dynamic-datasource. A scoped one does not count, as its pools change. */
    static boolean isDynamicRouter(DataSource dataSource) {
        return isRouter(dataSource, DynamicRouter.TYPE);
    }

    private static boolean isRouter(DataSource dataSource, String type) {
        ClassLoader loader = WatchedDataSource.class.getClassLoader();
        return !(dataSource instanceof ScopedObject)
                && ClassUtils.isPresent(type, loader)
                && ClassUtils.resolveClassName(type, loader).isInstance(dataSource);
    }

    /** Returns the name of the bean, or that of the pool in its router. */
    public String name() {
        return name;
    }

    /** Returns the data source behind the interception. */
    public DataSource target() {
        return target;
    }

    /** Returns the detector that all data sources of the application share. */
    public ReplicaDetector replicas() {
        return replicas;
    }

    /** Passes all connections through this guard from now on. */
    public void guardWith(DatabaseGuard databaseGuard) {
        guard = databaseGuard;
    }

    /** Makes this the data source of the participant. */
    public void bindToParticipant(String participant, DatabaseTraits traits, XaPool sessions) {
        owner = new Owner(participant, traits, new RoutedPools(), new TenantProbe(sessions, units));
    }

    public boolean hasParticipant() {
        return owner != null;
    }

    /** Returns whether the pool is known to lead to a replica of the database of this data source's participant. */
    boolean hasReplica(DataSource pool) throws SQLException {
        Owner own = owner;
        return own != null && own.pools().isReplica(pool, replicas, own.participant());
    }

    /**
     * Returns whether a statement may run on this data source's connection although a router selects another one.
     *
     * @param opened the router's entry that has opened the connection, or null if that is unknown
     */
    boolean canReplace(DataSource selected, @Nullable DataSource opened, Connection connection, String sql)
            throws SQLException {
        Owner own = owner;
        if (!RoutedPools.hasSamePool(selected, target)) {
            if (own == null || !hasReplica(selected)) {
                return false;
            }
            if (SqlEffect.of(sql) == SqlEffect.CHANGES) {
                own.pools().checkWrite(selected);
            }
        }
        return own == null || opened == null || own.tenants().hasSameTenant(selected, opened, connection);
    }

    /** Returns whether the connection comes from a data source that is no participant's. */
    static boolean isForeign(Connection connection) throws SQLException {
        WatchedDataSource source = behind(connection);
        return source == null || !source.hasParticipant();
    }

    /** Returns the data source that has opened the connection, or null if that is not intercepted. */
    static @Nullable WatchedDataSource behind(Connection connection) throws SQLException {
        if (wraps(connection, BranchSession.class)) {
            return connection.unwrap(BranchSession.class).source;
        }
        return wraps(connection, WatchedDataSource.class) ? connection.unwrap(WatchedDataSource.class) : null;
    }

    /** Returns the connection from this data source on which the thread's Spring transaction runs, if there is one. */
    public Optional<Connection> transactionConnection() {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof ConnectionHolder holder
                    && holder.getConnectionHandle() != null
                    && isOwnTransaction(holder.getConnection())) {
                return Optional.of(holder.getConnection());
            }
        }
        return Optional.empty();
    }

    private boolean isOwnTransaction(Connection connection) {
        Owner own = owner;
        try {
            if (wraps(connection, BranchSession.class)) {
                return own != null
                        && connection.unwrap(BranchSession.class)
                                == units.activeAccess(own.participant()).orElse(null);
            }
            return wraps(connection, WatchedDataSource.class)
                    && connection.unwrap(WatchedDataSource.class) == this
                    && !connection.getAutoCommit();
        } catch (SQLException e) {
            throw new DataAccessResourceFailureException("Failed to inspect the connection of the transaction", e);
        }
    }

    /** Returns whether a change made now, outside a unit of work, is meant to be independent of the transaction. */
    boolean mayChange() {
        return units.isDeclaredIndependent()
                || KnownCaller.BEAN_CREATION.isOnStack()
                || KnownCaller.ISOLATED_WORK.isOnStack();
    }

    /** Rejects a statement that changes data, unless it is meant to be independent of the transaction. */
    void rejectChange(String sql) {
        if (TransactionContext.current() != null && !mayChange()) {
            throw changeOutsideUnit(sql);
        }
    }

    /** Returns whether this thread's queries have a branch to see. */
    boolean readsFromBranch() {
        return visibility.needBranch();
    }

    /**
     * Rejects a query that would miss the branch's changes. The session of a {@code SUPPORTS} method keeps the
     * connection of its first query, even if the method changes data afterwards.
     */
    void rejectStaleRead(Connection connection, String sql) throws SQLException {
        if (!TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.isActualTransactionActive()
                || !readsFromBranch()
                || mayChange()) {
            return;
        }
        Owner own = owner;
        if (own == null ? isReplicaOfChangedDatabase(connection) : visibility.hasChanges(own.participant())) {
            throw outsideWork.ofStaleRead(sql);
        }
    }

    /** Reports a query outside the branch. The transactions of libraries, such as Spring Session's, have no name. */
    void warnIfChangesAreMissed() {
        Owner own = owner;
        String method = TransactionSynchronizationManager.getCurrentTransactionName();
        if (own != null && method != null && visibility.missesFinishedUnits(own.participant())) {
            independentQueries.report(method);
        } else if (own != null && visibility.missesRequestThread(own.participant())) {
            queriesOfOtherThreads.report(Objects.requireNonNullElse(method, "A task or a streamed response"));
        }
    }

    /** Returns the error for a statement that changes data outside a unit of work. */
    WorkOutsideBranchException changeOutsideUnit(String sql) {
        return outsideWork.ofStatement(name, owner != null, sql);
    }

    private Connection connection(MethodInvocation call) throws SQLException {
        @Nullable Object[] arguments = call.getArguments();
        // The arguments are a login, or a time limit in Druid's variant of the method.
        boolean hasLogin = arguments.length == 2;
        ConnectionSource direct = () -> DruidFilters.allowExemptions(proceed(call));
        ConnectionSource pool = hasLogin ? direct : () -> HandlerAutoCommit.apply(direct.open());
        Owner own = owner;
        boolean inUnit = units.position() == WorkPosition.IN_UNIT;
        if (own == null) {
            return otherConnection(pool, inUnit);
        }
        Connection substitute = hasLogin ? null : own.tenants().substitute();
        if (substitute != null) {
            return substitute;
        }
        BranchSession session = inUnit ? unitSession(own) : readingSession(own);
        if (session == null) {
            return outside(pool);
        }
        // The first connection of a unit belongs to the transaction manager, which spares most units the stack walk.
        if ((!inUnit || session.firstHandle() != null) && KnownCaller.ISOLATED_WORK.isOnStack()) {
            session.abandon();
            return outside(pool);
        }
        session.source = this;
        return DruidFilters.apply(target, session.open(hasLogin ? (String) arguments[0] : null));
    }

    /** Continues an intercepted call of {@code getConnection}. */
    static Connection proceed(MethodInvocation call) throws SQLException {
        try {
            return (Connection) Objects.requireNonNull(call.proceed());
        } catch (SQLException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new UndeclaredThrowableException(e);
        }
    }

    private BranchSession unitSession(Owner own) {
        if (units.activeAccess(own.participant()).orElse(null) instanceof UnitSession session) {
            return session;
        }
        throw outsideWork.ofOtherParticipant(name, own.participant());
    }

    private @Nullable BranchSession readingSession(Owner own) {
        return visibility
                .begin(own.participant())
                .map(read -> new ReadSession(read, own.traits(), this::changeOutsideUnit))
                .orElse(null);
    }

    /** A data source other than the participant's may still be a wrapper or a router that leads to it. */
    private Connection otherConnection(ConnectionSource pool, boolean inUnit) throws SQLException {
        Connection connection = openOnPrimaryIfNeeded(pool);
        if (wraps(connection, BranchSession.class)) {
            return connection;
        }
        if (visibility.needBranch() && DataSourceChain.isRouting(target)) {
            closeAndRejectIfReplica(connection);
        }
        if (wraps(connection, WatchedDataSource.class)) {
            return connection;
        }
        if (inUnit) {
            connection.close();
            throw outsideWork.ofOtherDatabase(name);
        }
        return outside(() -> connection);
    }

    private void closeAndRejectIfReplica(Connection connection) throws SQLException {
        try {
            if (isReplicaOfChangedDatabase(connection)) {
                throw outsideWork.ofReplica(name);
            }
        } catch (SQLException | RuntimeException e) {
            JdbcUtils.closeConnection(connection);
            throw e;
        }
    }

    private boolean isReplicaOfChangedDatabase(Connection connection) throws SQLException {
        boolean primary = wraps(connection, WatchedDataSource.class)
                && connection.unwrap(WatchedDataSource.class).hasParticipant();
        return !primary && replicas.mayBeReplica(connection, visibility::hasChanges);
    }

    /** Routers choose a replica by Spring's read-only flag, so the flag is hidden from them if there is a branch. */
    private Connection openOnPrimaryIfNeeded(ConnectionSource pool) throws SQLException {
        if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly() || !visibility.needBranch()) {
            return pool.open();
        }
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
        try {
            Connection primary = pool.open();
            if (!isForeign(primary) || !DataSourceChain.isRouting(target)) {
                return primary;
            }
            primary.close(); // This database has no branch, so the router's own choice stands.
        } finally {
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
        }
        return pool.open();
    }

    private Connection outside(ConnectionSource pool) throws SQLException {
        return OutsideConnection.watch(guard.connection(pool.open()), this);
    }

    /** Returns whether the connection leads to an object of this type. */
    public static boolean wraps(Connection connection, Class<?> type) {
        try {
            return connection.isWrapperFor(type);
        } catch (SQLException e) {
            return false; // The driver does not implement the method, and no connection of the SDK is in front of it.
        }
    }
}
