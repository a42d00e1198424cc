package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.Forgetting;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.Optional;

/** Periodically checks whether a group's retention horizon can advance, and creates the record that advances it. */
final class Retention {

    private static final long MARKS_IN_A_RETENTION = 1_440;
    private static final long SHORTEST_INTERVAL_MILLIS = 1_000;

    private final long retentionMillis;
    private final long intervalMillis;
    private long next;

    Retention(RuntimeLimits limits, long now) {
        retentionMillis = limits.retention().toMillis();
        intervalMillis = Math.max(SHORTEST_INTERVAL_MILLIS, retentionMillis / MARKS_IN_A_RETENTION);
        next = now + intervalMillis;
    }

    long next() {
        return next;
    }

    /** Returns the FORGET record if a check is due and there is something new to record. An idle group needs none. */
    Optional<LogRecord> due(long now, GroupState state, TransactionTable table, Protocols protocols) {
        if (now < next) {
            return Optional.empty();
        }
        next = now + intervalMillis;
        Horizon wanted = Forgetting.wanted(state, table, now, retentionMillis);
        return Forgetting.record(state, table, protocols.forget(wanted, now), now);
    }
}
