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

/** Compares the pool that a router selects with the one on which a transaction runs. Thread-safe. */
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
    private final Set<DataSource> readOnly =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** The end of the wait for the marker that was last written for each pool. */
    private final Map<DataSource, Deadline> markerWaits = new WeakHashMap<>();

    private final ReentrantLock marking = new ReentrantLock();

    /** Returns whether both are the same, or are pools that connect alike. A wrapper may select another tenant. */
    static boolean isSame(DataSource one, DataSource other) {
        return unproxied(one).equals(unproxied(other)) || (isPool(one) && isPool(other) && hasSamePool(one, other));
    }

    /** Returns whether the pools behind any wrappers are the same, or connect to the same database in the same way. */
    static boolean hasSamePool(DataSource one, DataSource other) {
        DataSource first = poolOf(one);
        DataSource second = poolOf(other);
        return first.equals(second) || PoolSettings.of(first).connectsLike(PoolSettings.of(second));
    }

    /** Returns whether the pool behind the selected entry is known to lead to a replica of the participant. */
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
     * Rejects a write while a replica is selected, unless the application has chosen the primary for it. It has done so
     * if it has declared the transaction, in which Spring ignores the key, and the replica could not execute the write.
     * Nor does the key apply to the earlier changes that Hibernate flushes.
     */
    void checkWrite(DataSource replica) throws SQLException {
        if (!(EnclosingTransaction.isDeclared() && isReadOnly(poolOf(replica)))
                && !KnownCaller.UNROUTED_WORK.isOnStack()) {
            throw new WorkOutsideBranchException("The router selects the replica for a statement that changes or locks"
                    + " rows. Select the primary for it.");
        }
    }

    private boolean isReadOnly(DataSource pool) throws SQLException {
        if (!readOnly.contains(pool)) {
            try (Connection connection = pool.getConnection()) {
                if (ReplicaDetector.isReadOnly(DruidFilters.bypass(connection))) {
                    readOnly.add(pool);
                }
            }
        }
        return readOnly.contains(pool);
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
