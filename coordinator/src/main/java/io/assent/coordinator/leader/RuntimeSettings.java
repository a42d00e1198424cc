package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.state.SlotRange;
import java.time.Duration;
import java.util.List;

/**
 * The configuration and callbacks of a group's leader.
 *
 * @param limits the capacity limits and retention
 * @param intent the point at which a transaction is first written to the log
 * @param slots the idempotency key hash slots that a newly initialized group owns
 * @param heartbeat the interval at which an idle leader appends an empty entry; zero disables it
 * @param clock the clock for deadlines and for timestamps in records
 * @param observer receives events for metrics
 * @param archive stores finished transactions
 * @param contradictions receives the contradictions that the log cannot store
 * @param live receives events for live streaming
 * @param capacity reports shortages of heap and disk space
 */
public record RuntimeSettings(
        RuntimeLimits limits,
        IntentLog intent,
        List<SlotRange> slots,
        Duration heartbeat,
        SteadyClock clock,
        Observer observer,
        Archive archive,
        Contradictions contradictions,
        LiveEvents live,
        Capacity capacity) {}
