package io.assent.coordinator.leader;

import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Records in the log which replicas have held data, as soon as the leader learns of them. Any later leader can then
 * distinguish a node that has lost its data from one that is starting for the first time.
 *
 * <p>Confined to the group's event loop.
 */
final class ReplicaRegistration {

    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    /** The check interval once all replicas are known. Checks continue because membership can change. */
    private static final long IDLE_CHECK_INTERVAL_MILLIS = 5_000;

    private long nextCheckAt;

    ReplicaRegistration(long now) {
        nextCheckAt = now + CHECK_INTERVAL_MILLIS;
    }

    long nextCheckAt() {
        return nextCheckAt;
    }

    /**
     * Returns a record for newly seen replicas, if a check is due and finds any. A single-replica group never needs
     * one, because no other replica could report the loss of its data.
     */
    Optional<LogRecord> pollRecord(long now, GroupState state, Log log) {
        if (now < nextCheckAt) {
            return Optional.empty();
        }
        List<Log.Replica> replicas = log.status().replicas();
        if (replicas.size() < 2) {
            nextCheckAt = now + IDLE_CHECK_INTERVAL_MILLIS;
            return Optional.empty();
        }
        TreeSet<String> holders = new TreeSet<>();
        for (Log.Replica replica : replicas) {
            Long last = replica.lastIndex();
            if (replica.id() != null && last != null && last >= 0) {
                holders.add(replica.id());
            }
        }
        nextCheckAt = now + (holders.size() == replicas.size() ? IDLE_CHECK_INTERVAL_MILLIS : CHECK_INTERVAL_MILLIS);
        holders.removeAll(state.holders());
        return holders.isEmpty() ? Optional.empty() : Optional.of(new LogRecord.Holders(List.copyOf(holders)));
    }
}
