package io.assent.coordinator.raft;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/** The meters of one group's log on this node. */
final class LogMetrics {

    private final Timer appendTimer;

    LogMetrics(GroupLog log, BatchSubmitter submitter, MeterRegistry meters) {
        String number = Integer.toString(log.group().number());
        this.appendTimer = Timer.builder("assent.log.append")
                .description("Time from submitting a batch to the log until it is applied")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.log.lag", log, LogMetrics::lag)
                .description("Committed entries that this replica has not applied")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.log.queue", submitter, BatchSubmitter::size)
                .description("Submitted batches whose result is not known yet")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.store.size", log.machine(), GroupStateMachine::storeSize)
                .description("Disk space used by the retained outcomes and idempotency keys")
                .baseUnit("bytes")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.term", log, own -> (double) own.leadership().term())
                .description("The group's Raft term on this node, which rises with every election")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.leader", log, own -> own.leadership().ready() ? 1 : 0)
                .description("1 if this node leads the group and is ready, otherwise 0")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.log.stalled", log, own -> own.stallGuard().isStalled() ? 1 : 0)
                .description(
                        "1 if this replica has had work for three seconds in which nothing has committed, otherwise 0")
                .tag("group", number)
                .register(meters);
        Gauge.builder(
                        "assent.snapshot.failing",
                        log,
                        own -> own.snapshotFailure().isPresent() ? 1 : 0)
                .description("1 if the latest attempt to write a snapshot has failed, otherwise 0")
                .tag("group", number)
                .register(meters);
    }

    private static long lag(GroupLog log) {
        return Math.max(0, log.progress().target(log.commitIndex()) - log.appliedIndex());
    }

    void applied(PendingBatch batch) {
        appendTimer.record(System.nanoTime() - batch.createdAtNanos(), TimeUnit.NANOSECONDS);
    }
}
