package io.assent.participant.internal.xa.connection;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.Deadline;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import io.assent.participant.internal.xa.store.ReplicaDetector.Finding;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;

/**
 * Compares the data source that a router selects with the one on which a transaction runs. An instance remembers the
 * replicas of one participant's database. Thread-safe.
 *
 * <p>A pool counts as a replica once it shows a <em>marker</em>, a random value that {@link ReplicaDetector} has just
 * written to the primary. Equal tables are not enough: they may be a tenant's copy, whose statements must not be sent
 * to the primary.
 */
final class RoutedPools {

    /** How to make a replica recognizable, for messages. */
    static final String REPLICA_HINT = "A replica is recognized only if it has the primary's schemas, and once a"
            + " change to the table assent_meta has reached it. Replicate that table, and let the pool's user read it.";

    /** How long statements wait for a new marker. A replica with more lag is recognized when it has caught up. */
    private static final Duration MARKER_WAIT = Duration.ofSeconds(3);

    /** An older marker proves nothing, because a tenant's database may have been copied from the primary since. */
    private static final Duration MARKER_LIFETIME = Duration.ofMinutes(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final Set<DataSource> replicas =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private final Set<DataSource> readOnlyPools =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** The end of the wait for the marker that was last written for each pool. Guarded by {@link #marking}. */
    private final Map<DataSource, Deadline> markerWaits = new WeakHashMap<>();

    private final ReentrantLock marking = new ReentrantLock();

    /**
     * Returns whether both are the same object, or are plain pools that connect alike. Two wrappers of one pool are not
     * the same, because each may select another tenant.
     */
    static boolean isSame(DataSource one, DataSource other) {
        return unproxied(one).equals(unproxied(other)) || (isPool(one) && isPool(other) && hasSamePool(one, other));
    }

    /** Returns whether the pools behind any wrappers are the same, or connect to the same database in the same way. */
    static boolean hasSamePool(DataSource one, DataSource other) {
        DataSource first = poolOf(one);
        DataSource second = poolOf(other);
        return first.equals(second) || PoolSettings.of(first).connectsLike(PoolSettings.of(second));
    }

    /**
     * Returns whether the data source that the router has selected is proven to lead to a replica of the participant's
     * database. This method may write a marker, and wait until it appears there.
     */
    boolean isReplica(DataSource selected, ReplicaDetector detector, String participant) throws SQLException {
        DataSource pool = poolOf(selected);
        if (replicas.contains(pool)) {
            return true;
        }
        if (examine(pool, detector, participant) == Finding.OTHER) {
            return false;
        }
        Deadline until = ensureFreshMarker(pool, detector, participant);
        while (examine(pool, detector, participant) != Finding.MARKED) {
            if (until.isOver() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        replicas.add(pool);
        return true;
    }

    /**
     * Writes a marker to the primary, unless one was recently written for this pool. Returns the time until which to
     * wait for the marker to appear in the pool's database.
     */
    private Deadline ensureFreshMarker(DataSource pool, ReplicaDetector detector, String participant)
            throws SQLException {
        marking.lock();
        try {
            Deadline until = markerWaits.get(pool);
            if (until == null || until.plus(MARKER_LIFETIME).isOver()) {
                detector.renewMarker(participant);
                until = Deadline.in(MARKER_WAIT);
                markerWaits.put(pool, until);
            }
            return until;
        } finally {
            marking.unlock();
        }
    }

    private static Finding examine(DataSource pool, ReplicaDetector detector, String participant) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return detector.examine(DruidFilters.bypass(connection), participant);
        }
    }

    /**
     * Rejects a write while the router selects a replica. The write would otherwise run on the primary, which the
     * application has not chosen. In two cases, the write is meant for the primary and is allowed:
     *
     * <ul>
     *   <li>The application has declared the transaction, and the replica is read-only. Spring ignores a change of the
     *       router's key inside a transaction.
     *   <li>Hibernate flushes earlier changes, or the SDK runs its own statement. The router's key applies to neither.
     * </ul>
     */
    void checkWrite(DataSource replica) throws SQLException {
        boolean meantForPrimary = (EnclosingTransaction.isDeclared() && isReadOnly(poolOf(replica)))
                || KnownCaller.UNROUTED_WORK.isOnStack();
        if (!meantForPrimary) {
            throw new WorkOutsideBranchException("The router selects the replica for a statement that changes or locks"
                    + " rows. Select the primary for it.");
        }
    }

    private boolean isReadOnly(DataSource pool) throws SQLException {
        if (!readOnlyPools.contains(pool)) {
            try (Connection connection = pool.getConnection()) {
                if (ReplicaDetector.isReadOnly(DruidFilters.bypass(connection))) {
                    readOnlyPools.add(pool);
                }
            }
        }
        return readOnlyPools.contains(pool);
    }

    /** Returns the pool without its wrappers and the SDK's interception. */
    private static DataSource poolOf(DataSource dataSource) {
        DataSource end = DataSourceChain.end(dataSource);
        return unproxied(Objects.requireNonNullElse(DataSourceChain.unwrap(end, HikariDataSource.class), end));
    }

    /** Returns whether the entry is a pool itself, and not a wrapper of one. */
    static boolean isPool(DataSource entry) {
        return unproxied(entry).equals(poolOf(entry));
    }

    private static DataSource unproxied(DataSource dataSource) {
        return dataSource instanceof InterceptedDataSource
                        && AopProxyUtils.getSingletonTarget(dataSource) instanceof DataSource target
                ? target
                : dataSource;
    }
}
