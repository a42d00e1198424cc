package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.xa.connection.WatchedDataSource.ConnectionSource;
import io.assent.participant.internal.xa.spring.BranchVisibility;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/**
 * Wraps the read-only data source of a {@link LazyConnectionDataSourceProxy}. Once the thread's transaction has a
 * branch, this wrapper returns connections to the primary database, because a replica cannot see the branch's changes.
 * If the primary database does not belong to a participant, it has no branch, so the replica stays in use.
 */
final class ReadReplica extends DelegatingDataSource {

    private final LazyConnectionDataSourceProxy proxy;
    private final UnitOfWorkTracker units;

    private ReadReplica(DataSource replica, LazyConnectionDataSourceProxy proxy, UnitOfWorkTracker units) {
        super(replica);
        this.proxy = proxy;
        this.units = units;
    }

    /** Intercepts the replica of the lazy proxy that the bean is or wraps, if there is one. */
    static void install(DataSource bean, String name, UnitOfWorkTracker units, ReplicaDetector replicas) {
        LazyConnectionDataSourceProxy proxy = DataSourceChain.unwrap(bean, LazyConnectionDataSourceProxy.class);
        // Spring has no getter for this property.
        if (proxy != null
                && new DirectFieldAccessor(proxy).getPropertyValue("readOnlyDataSource") instanceof DataSource replica
                && !(replica instanceof ReadReplica)) {
            proxy.setReadOnlyDataSource(
                    new ReadReplica(DataSourceProxies.watch(replica, name, units, replicas), proxy, units));
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        return open(() -> primary().getConnection(), super::getConnection);
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        return open(() -> primary().getConnection(user, password), () -> super.getConnection(user, password));
    }

    private DataSource primary() {
        return Objects.requireNonNull(proxy.getTargetDataSource());
    }

    private Connection open(ConnectionSource primary, ConnectionSource replica) throws SQLException {
        if (new BranchVisibility(units).queriesNeedBranch()) {
            Connection connection = primary.open();
            if (!WatchedDataSource.isForeign(connection)) {
                return connection;
            }
            // The primary database does not belong to a participant.
            connection.close();
        }
        return replica.open();
    }
}
