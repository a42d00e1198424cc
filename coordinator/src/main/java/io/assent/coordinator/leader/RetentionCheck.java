package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.Forgetting;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Periodically checks whether a group's retention horizon can advance, and creates the record that advances it.
 *
 * <p>Ages never come from comparing the clocks of two processes. A leader measures its own term with the monotonic
 * clock. For earlier terms it counts the birth marks in the log, which are written at least one interval apart for as
 * long as anything is retained. A wrong clock and time without a leader can therefore only lengthen retention.
 */
public final class RetentionCheck {

    private final RuntimeLimits limits;
    private final long intervalMillis;
    private final long startedAt;
    private final Map<BirthMark, Long> agesAtStart;
    private long nextCheckAt;

    RetentionCheck(RuntimeLimits limits, GroupState state, long now) {
        this.limits = limits;
        intervalMillis = limits.retentionCheckInterval().toMillis();
        startedAt = now;
        agesAtStart = minimumAges(state.marks(), limits);
        nextCheckAt = now + intervalMillis;
    }

    /** Returns for each mark the milliseconds that must have passed between it and the last one. */
    private static Map<BirthMark, Long> minimumAges(List<BirthMark> marks, RuntimeLimits limits) {
        Map<BirthMark, Long> ages = new HashMap<>();
        long age = 0;
        for (int i = marks.size() - 1; i >= 0; i--) {
            ages.putIfAbsent(marks.get(i), age);
            if (i > 0) {
                age += Math.clamp(
                        marks.get(i).at() - marks.get(i - 1).at(),
                        0,
                        limits.retentionCheckInterval().toMillis());
            }
        }
        return ages;
    }

    /** Returns whether the marks alone show that the retention period of a birth has passed. */
    public static boolean isProvenExpired(Horizon born, GroupState state, RuntimeLimits limits) {
        return minimumAges(state.marks(), limits).entrySet().stream()
                .anyMatch(mark -> mark.getKey().born().equals(born)
                        && mark.getValue() >= limits.retention().toMillis());
    }

    long nextCheckAt() {
        return nextCheckAt;
    }

    /** Returns the FORGET record if a check is due. A group that retains nothing needs none. */
    Optional<LogRecord> pollRecord(long now, GroupState state, TransactionTable table, Protocols protocols) {
        if (now < nextCheckAt) {
            return Optional.empty();
        }
        nextCheckAt = now + intervalMillis;
        Horizon target = Forgetting.target(
                state, table, mark -> ageOf(mark, now) >= limits.retention().toMillis());
        return Forgetting.record(state, table, protocols.limitHorizon(target, now), now)
                .or(() -> repeatLastMark(state, now));
    }

    private long ageOf(BirthMark mark, long now) {
        Long inherited = agesAtStart.get(mark);
        return inherited == null ? now - mark.at() : inherited + now - startedAt;
    }

    private Optional<LogRecord> repeatLastMark(GroupState state, long now) {
        return state.marks().reversed().stream()
                .findFirst()
                .filter(last ->
                        last.born().compareTo(state.horizon()) > 0 && !isProvenExpired(last.born(), state, limits))
                .map(last -> new LogRecord.Forgotten(state.horizon(), new BirthMark(now, last.born())));
    }
}
