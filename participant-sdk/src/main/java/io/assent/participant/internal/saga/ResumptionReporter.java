package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.saga.WaitingCalls.Call;
import io.assent.protocol.api.ResumptionReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the waiting calls that no instance is running, so that the console and the tool show them. When none remains,
 * it sends one empty report, and then nothing until there is another. An instance is confined to one thread.
 */
public final class ResumptionReporter {

    private static final Logger LOG = LoggerFactory.getLogger(ResumptionReporter.class);

    private final String participant;
    private final Consumer<ResumptionReport> coordinators;
    private final Throttle reports = new Throttle(Duration.ofSeconds(1));
    private final Throttle warnings = new Throttle(Duration.ofHours(1));
    private boolean lastReportHadSagas;

    public ResumptionReporter(String participant, Consumer<ResumptionReport> coordinators) {
        this.participant = participant;
        this.coordinators = coordinators;
    }

    void report(List<Call> calls) {
        List<Call> waiting = calls.stream()
                .filter(call -> !call.isRunning() || call.isBlocked())
                .sorted(Comparator.comparing(call -> !call.isBlocked()))
                .toList();
        if (waiting.isEmpty() ? !lastReportHadSagas : !reports.tryAcquire()) {
            return;
        }
        List<ResumptionReport.@Nullable Entry> entries = new ArrayList<>();
        waiting.stream().limit(ResumptionReport.MAX_SAGAS).forEach(call -> entries.add(toEntry(call)));
        try {
            coordinators.accept(new ResumptionReport(participant, entries, waiting.size() > entries.size()));
            lastReportHadSagas = !waiting.isEmpty();
        } catch (RuntimeException e) {
            if (warnings.tryAcquire()) {
                LOG.warn("Failed to report waiting sagas, so the console may not show them: cause={}", e.toString());
            }
        }
    }

    private static ResumptionReport.Entry toEntry(Call call) {
        Duration dueIn = call.dueIn();
        return new ResumptionReport.Entry(
                call.saga().toString(),
                call.name(),
                call.isBlocked(),
                dueIn == null ? null : Math.max(0, dueIn.toMillis()),
                call.lastError());
    }
}
