package io.assent.participant.internal.xa.connection;

import io.assent.participant.DatabaseGuard;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.BranchVisibility;
import io.assent.participant.internal.xa.spring.OutsideWorkErrors;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.WorkPosition;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides which connection a {@code DataSource} of the application returns. {@link DataSourceProxies} sends every call
 * of {@code getConnection} here.
 *
 * <p>Inside a unit of work, a participant's data source returns the branch's connection. It also does so outside a unit
 * if the branch has earlier work that a query must see. Each such use of the branch's connection is a
 * {@link BranchSession}. Any other connection comes from the pool as an {@link OutsideConnection}, which may only read
 * during a distributed transaction.
 *
 * <p>A <em>router</em> is a data source that selects one of several others, its <em>entries</em>. A data source without
 * a participant is either a wrapper or a router in front of a participant's data source, or it leads to another
 * database. A unit of work may not use another database, because the branch would not include that work.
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
    private final OutsideWorkRules outsideRules;
    private volatile DatabaseGuard guard = DatabaseGuard.NONE;

    /** Null unless this is a participant's data source. */
    private volatile @Nullable Owner owner;

    /** The participant whose data source this is. */
    private record Owner(String participant, DatabaseTraits traits, RoutedPools pools, TenantProbe tenants) {}

    WatchedDataSource(DataSource target, String name, UnitOfWorkTracker units, ReplicaDetector replicas) {
        this.target = target;
        this.name = name;
        this.units = units;
        this.visibility = new BranchVisibility(units);
        this.replicas = replicas;
        this.outsideWork = new OutsideWorkErrors(units);
        this.outsideRules = new OutsideWorkRules(this, units, outsideWork);
    }

    /** Returns the bean name or, for a pool inside a {@link DynamicRouter}, the name of its entry. */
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

    /** Returns the name of the participant whose data source this is, or null. */
    @Nullable
    String participant() {
        Owner own = owner;
        return own == null ? null : own.participant();
    }

    OutsideWorkRules outsideRules() {
        return outsideRules;
    }

    /**
     * Returns whether this is a participant's data source, and the pool is known to lead to a replica of its database.
     */
    boolean hasReplica(DataSource pool) throws SQLException {
        Owner own = owner;
        return own != null && own.pools().isReplica(pool, replicas, own.participant());
    }

    /**
     * Returns whether a statement may run on this data source's connection although a router selects another one.
     * The selected entry must lead to the same database or to a replica of it, and to the same tenant.
     *
     * @param selected the router's entry that the application has selected for the statement
     * @param opened the router's entry that has opened the connection, or null if that is unknown
     * @throws io.assent.participant.WorkOutsideBranchException if the application has selected a replica for a write
     */
    boolean canReplace(DataSource selected, @Nullable DataSource opened, Connection connection, String sql)
            throws SQLException {
        Owner own = owner;
        boolean samePool = RoutedPools.hasSamePool(selected, target);
        if (own == null) {
            return samePool; // Replicas and tenants are recognized only for a participant's database.
        }
        if (!samePool) {
            if (!hasReplica(selected)) {
                return false;
            }
            if (SqlEffect.of(sql) == SqlEffect.CHANGES) {
                own.pools().checkWrite(selected);
            }
        }
        return opened == null || own.tenants().hasSameTenant(selected, opened, connection);
    }

    /** Returns whether the connection comes from a data source that belongs to no participant. */
    static boolean isForeign(Connection connection) throws SQLException {
        WatchedDataSource source = behind(connection);
        return source == null || !source.hasParticipant();
    }

    /**
     * Returns the data source that has opened the connection, or null if the SDK does not intercept that data source.
     */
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

    /**
     * Returns whether the connection is that of this participant's running unit, or comes from this data source's pool
     * and has auto-commit off.
     */
    @SuppressWarnings("ReferenceEquality")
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

    /** Returns whether this thread's queries must see the work of a branch, and so must not go to a replica. */
    boolean readsFromBranch() {
        return visibility.queriesNeedBranch();
    }

    /** Returns the connection for an intercepted call of {@code getConnection}. */
    Connection connection(MethodInvocation call) throws SQLException {
        @Nullable Object[] arguments = call.getArguments();
        // The arguments are a login, or a time limit in Druid's variant of the method.
        boolean hasLogin = arguments.length == 2;
        ConnectionSource pool = poolBehind(call, hasLogin);
        Owner own = owner;
        boolean inUnit = units.position() == WorkPosition.IN_UNIT;
        if (own == null) {
            return connectionWithoutParticipant(pool, inUnit);
        }
        // While TenantProbe opens a connection through a router's entry, this thread gets a spare one of the SDK.
        Connection forProbe = hasLogin ? null : own.tenants().connectionForProbe();
        if (forProbe != null) {
            return forProbe;
        }
        BranchSession session = inUnit ? unitSession(own) : beginReadingSession(own);
        if (session == null) {
            return outside(pool);
        }
        // A unit's first connection belongs to its transaction manager, so only later ones need the stack walk.
        boolean forManager = inUnit && session.firstHandle() == null;
        if (!forManager && KnownCaller.ISOLATED_WORK.isOnStack()) {
            // The work of an ID generator or a lock library must survive a rollback of the branch.
            session.abandon();
            return outside(pool);
        }
        session.source = this;
        return DruidFilters.apply(target, session.open(hasLogin ? (String) arguments[0] : null));
    }

    /** Returns a source whose {@code open} lets the intercepted call proceed to the target. */
    private static ConnectionSource poolBehind(MethodInvocation call, boolean hasLogin) {
        ConnectionSource direct = () -> DruidFilters.allowExemptions(DataSourceProxies.proceed(call));
        return hasLogin ? direct : () -> HandlerAutoCommit.apply(direct.open());
    }

    /** Returns the session of the running unit, which must be one of this participant. */
    private BranchSession unitSession(Owner own) {
        if (units.activeAccess(own.participant()).orElse(null) instanceof UnitSession session) {
            return session;
        }
        throw outsideWork.ofOtherParticipant(name, own.participant());
    }

    /** Begins a read in the participant's branch, or returns null if this thread's queries need not see that branch. */
    private @Nullable BranchSession beginReadingSession(Owner own) {
        return visibility
                .begin(own.participant())
                .map(read -> new ReadSession(read, own.traits(), outsideRules::changeOutsideUnit))
                .orElse(null);
    }

    /**
     * Returns the connection of a data source that has no participant, but may be a wrapper or a router in front of a
     * participant's data source.
     */
    private Connection connectionWithoutParticipant(ConnectionSource pool, boolean inUnit) throws SQLException {
        Connection connection = openOnPrimaryIfNeeded(pool);
        if (wraps(connection, BranchSession.class)) {
            return connection; // A participant's data source behind this one has returned its branch's connection.
        }
        if (visibility.queriesNeedBranch() && DataSourceChain.isRouting(target)) {
            closeAndRejectIfReplica(connection);
        }
        if (wraps(connection, WatchedDataSource.class)) {
            return connection; // An intercepted data source behind this one has already applied its rules.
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

    /** Returns whether the connection may lead to a replica of a database that the thread's transaction has changed. */
    boolean isReplicaOfChangedDatabase(Connection connection) throws SQLException {
        boolean primary = wraps(connection, WatchedDataSource.class)
                && connection.unwrap(WatchedDataSource.class).hasParticipant();
        return !primary && replicas.mayBeReplica(connection, visibility::hasChanges);
    }

    /**
     * Opens a connection that avoids a replica if this thread's queries must see a branch. Routers choose a replica by
     * Spring's read-only flag, so this method hides that flag from them.
     */
    private Connection openOnPrimaryIfNeeded(ConnectionSource pool) throws SQLException {
        if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly() || !visibility.queriesNeedBranch()) {
            return pool.open();
        }
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
        try {
            Connection primary = pool.open();
            boolean routedToOtherDatabase = isForeign(primary) && DataSourceChain.isRouting(target);
            if (!routedToOtherDatabase) {
                return primary;
            }
            primary.close();
        } finally {
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
        }
        // That database has no branch, so the router chooses again with the flag, and may use a replica.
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
