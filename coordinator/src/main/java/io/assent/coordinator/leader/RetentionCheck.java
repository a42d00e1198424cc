package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.Forgetting;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.Optional;

/** Periodically checks whether a group's retention horizon can advance, and creates the record that advances it. */
final class RetentionCheck {

    private final long retentionMillis;
    private final long intervalMillis;
    private long nextCheckAt;

    RetentionCheck(RuntimeLimits limits, long now) {
        retentionMillis = limits.retention().toMillis();
        intervalMillis = limits.retentionCheckInterval().toMillis();
        nextCheckAt = now + intervalMillis;
    }

    long nextCheckAt() {
        return nextCheckAt;
    }

    /** Returns the FORGET record if a check is due and there is something new to record. An idle group needs none. */
    Optional<LogRecord> pollRecord(long now, GroupState state, TransactionTable table, Protocols protocols) {
        if (now < nextCheckAt) {
            return Optional.empty();
        }
        nextCheckAt = now + intervalMillis;
        Horizon target = Forgetting.target(state, table, now, retentionMillis);
        return Forgetting.record(state, table, protocols.limitHorizon(target, now), now);
    }
}
