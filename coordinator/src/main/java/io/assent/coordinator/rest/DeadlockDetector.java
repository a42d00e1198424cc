package io.assent.coordinator.rest;

import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.stereotype.Component;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.deadlock.Deadlock;
import io.assent.protocol.deadlock.WaitTable;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.leader.SteadyClock;

/**
 * Holds this node's {@link WaitTable}, which receives reports while the node leads group 0. The table needs no transfer
 * to a new leader, because participants repeat their reports and the old ones expire.
 */
@Component
final class DeadlockDetector {

private static final Logger LOG = LoggerFactory.getLogger(DeadlockDetector.class);

private final ReentrantLock lock = new ReentrantLock();
private final WaitTable table = new WaitTable();
private final SteadyClock clock;
private final Counter deadlocks;

DeadlockDetector(SteadyClock clock, MeterRegistry meters) {
this.clock = clock;
deadlocks = Counter.builder("assent.deadlocks").description("Deadlocks for which this node selected a victim").register(meters);
}

/**
 * Replaces an instance's report, and returns the victims that wait at that instance.
 *
 * @throws RefusedRequestException if the table is full
 */
VictimsView report(WaitReportReader.Report report) {
WaitTable.Result result;
lock.lock();
try {
long now = clock.millis();
result = table.report(report.participant(), report.instance(), report.branches(), now).orElseThrow(DeadlockDetector::tableIsFull);
} finally { lock.unlock(); }
for (Deadlock deadlock : result.detected()) {
deadlocks.increment();
LOG.info("Selected the victim of a deadlock: {}", deadlock.describe());
}
return new VictimsView(result.toAbort().stream().map(deadlock -> new VictimsView.Victim(deadlock.victim().toString(), deadlock.describe())).toList());
}

private static RefusedRequestException tableIsFull() {
return RefusedRequestException.of(ProblemType.OVERLOADED, "The reports of all participants would exceed " + WaitTable.MAX_SIZE + " branches and blockers, so this instance's report was dropped." + " Send a new report after the Retry-After delay.");
}
}
