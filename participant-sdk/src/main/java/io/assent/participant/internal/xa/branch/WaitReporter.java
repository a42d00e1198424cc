package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.WaitReport;
import io.assent.protocol.deadlock.ObservedWait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Helps the coordinators to end deadlocks between services, which no single database can see.
 *
 * <p>It reports which of this instance's branches wait, and for whom. It also reports a branch that blocks a database
 * session outside this instance's branches, because another instance knows such a blocker only by its session. Nothing
 * is sent while no branch waits or blocks such a session.
 *
 * <p>If the reported waits of all services form a cycle, the response names one transaction as the <i>victim</i>. This
 * class then cancels the victim's wait (rule P13).
 */
public final class WaitReporter extends PeriodicReporter {

    /**
     * The time between two observations. InnoDB refreshes its lock tables only after nobody has read them for 100 ms,
     * so instances that read in turns could keep them stale. All instances therefore read at the same time, whenever
     * their system clocks reach a multiple of this interval.
     */
    private static final long INTERVAL_MILLIS = 150;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE_AFTER_REJECTION = Duration.ofSeconds(10);
    private static final Logger LOG = LoggerFactory.getLogger(WaitReporter.class);

    private final String instance = UUID.randomUUID().toString();
    private final String participant;
    private final WaitSource source;
    private final CoordinatorClient coordinators;
    private final Throttle warnings = new Throttle(Duration.ofMinutes(10));

    /** The end of the pause after the coordinators have rejected a report. */
    private volatile Deadline pauseEnd = Deadline.in(Duration.ZERO);

    /**
     * Whether an empty report is due when the last wait ends. Each report replaces the previous one, so the empty
     * report withdraws the waits.
     */
    private volatile boolean lastReportHadWaits;

    public WaitReporter(String participant, WaitSource source, CoordinatorClient coordinators) {
        super("assent-waits-" + participant);
        this.participant = participant;
        this.source = source;
        this.coordinators = coordinators;
    }

    @Override
    protected Duration report() {
        try {
            if (pauseEnd.isOver()) {
                send();
            }
        } catch (RuntimeException e) {
            onFailure(e);
        }
        return Duration.ofMillis(INTERVAL_MILLIS - System.currentTimeMillis() % INTERVAL_MILLIS);
    }

    private void send() {
        List<WaitSource.Observation> observed = source.observe();
        if (observed.isEmpty() && !lastReportHadWaits) {
            return;
        }
        lastReportHadWaits = !observed.isEmpty();
        WaitReport report = new WaitReport(participant, instance, entriesThatFit(observed));
        VictimsView response = coordinators.reportWaits(report, Deadline.in(REQUEST_TIMEOUT));
        for (VictimsView.Victim victim : response.victims()) {
            cancelWaits(victim, observed);
        }
    }

    private void cancelWaits(VictimsView.Victim victim, List<WaitSource.Observation> observed) {
        AbortReason reason = AbortReason.ofBranch(
                AbortReason.Code.DEADLOCK, participant, "Deadlock between services: " + victim.cycle());
        observed.stream()
                .filter(each -> each.branch().transaction().toString().equals(victim.transaction()))
                .forEach(each -> each.cancel().accept(reason));
    }

    private static List<WaitReport.@Nullable Entry> entriesThatFit(List<WaitSource.Observation> observed) {
        List<WaitReport.@Nullable Entry> entries = new ArrayList<>();
        int size = 0;
        for (WaitSource.Observation each : observed) {
            size += each.branch().size();
            if (size <= WaitReport.MAX_SIZE) {
                entries.add(toEntry(each.branch()));
            }
        }
        return entries;
    }

    private static WaitReport.Entry toEntry(ObservedWait branch) {
        ObservedWait.Resource resource = branch.resource();
        return new WaitReport.Entry(
                branch.transaction().toString(),
                branch.session(),
                branch.ageMillis(),
                resource == null ? null : resource.name(),
                branch.transactions().stream()
                        .<@Nullable String>map(TransactionId::toString)
                        .toList(),
                new ArrayList<@Nullable String>(branch.sessions()));
    }

    private void onFailure(RuntimeException failure) {
        if (failure instanceof CoordinatorRefusedException) {
            pauseEnd = Deadline.in(PAUSE_AFTER_REJECTION);
        }
        if (isRunning() && warnings.tryAcquire()) {
            LOG.warn(
                    "Failed to report lock waits, so a deadlock between services may last until a timeout:"
                            + " participant={} cause={}",
                    participant,
                    failure.toString());
        }
    }
}
