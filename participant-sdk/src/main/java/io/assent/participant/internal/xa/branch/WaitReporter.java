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
 * <p>It reports which of this instance's branches wait, and for whom. If the reports of all services form a cycle, the
 * response names a <i>victim</i>, whose wait this class cancels (rule P13). Nothing is sent while no branch waits or
 * blocks another instance.
 */
public final class WaitReporter extends PeriodicReporter {

    /**
     * InnoDB refreshes its lock tables only after nobody has read them for 100 ms. All instances therefore look at the
     * same multiples of this interval on their system clocks.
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
    private volatile Deadline nextReport = Deadline.in(Duration.ZERO);

    /** Each report replaces the previous one, so an empty report follows the last wait to withdraw it. */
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
            if (nextReport.isOver()) {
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
            nextReport = Deadline.in(PAUSE_AFTER_REJECTION);
        }
        if (isRunning() && warnings.tryAcquire()) {
            LOG.warn(
                    "Failed to report lock waits, so a deadlock between services may last until a timeout."
                            + " Coordinators of earlier releases do not accept these reports: participant={} cause={}",
                    participant,
                    failure.toString());
        }
    }
}
