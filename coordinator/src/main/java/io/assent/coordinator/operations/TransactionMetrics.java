package io.assent.coordinator.operations;

import io.assent.coordinator.leader.AbortCause;
import io.assent.coordinator.leader.Observer;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.pause.PauseQueue;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Component;

/**
 * Records metrics for transaction outcomes, phase durations, adoptions and commit pauses. Called on the groups' event loops, so it
 * does not block.
 */
@Component
public final class TransactionMetrics implements Observer {

    /** The name of the counters of finished transactions. */
    public static final String TRANSACTIONS = "assent.transactions";

    /** The name of the timer of whole commits. */
    public static final String COMMIT_LATENCY = "assent.commit.latency";

    /** The name of the timers of the phases. */
    public static final String PHASE = "assent.phase";

    /** The value of the {@code outcome} or {@code reason} tag if there is none or the leader did not know it. */
    public static final String NONE = "none";

    private final MeterRegistry meters;
    private final AbortCauseCounts causes;
    private final Map<OutcomeTags, Counter> outcomeCounters = new ConcurrentHashMap<>();
    private final Map<Phase, Timer> phases = new ConcurrentHashMap<>();
    private final Timer commitLatency;
    private final Counter adopted;

    /** The tag values of one outcome counter. Their cardinality is low. */
    private record OutcomeTags(String protocol, String outcome, String reason) {}

    TransactionMetrics(MeterRegistry meters, AbortCauseCounts causes) {
        this.meters = meters;
        this.causes = causes;
        this.commitLatency = withHistogram(Timer.builder(COMMIT_LATENCY)
                .description("Time from a commit request until every participant has acknowledged the commit."
                        + " After a failover, it starts when the new leader adopts the transaction"));
        this.adopted = Counter.builder("assent.adopted")
                .description("Transactions that this node adopted from a previous leader")
                .register(meters);
    }

    @Override
    public void ended(Transaction transaction) {
        if (transaction.reason() != null) {
            causes.add(AbortCause.of(transaction.reason(), transaction));
        }
        String outcome = transaction.outcome() == null ? NONE : tag(transaction.outcome());
        String reason =
                transaction.reason() == null ? NONE : tag(transaction.reason().code());
        outcomeCounters
                .computeIfAbsent(new OutcomeTags(tag(transaction.id().protocol()), outcome, reason), this::counter)
                .increment();
    }

    private Counter counter(OutcomeTags tags) {
        return Counter.builder(TRANSACTIONS)
                .description("Transactions that finished while this node was their leader")
                .tag("protocol", tags.protocol())
                .tag("outcome", tags.outcome())
                .tag("reason", tags.reason())
                .register(meters);
    }

    @Override
    public void left(Phase phase, long nanos) {
        phases.computeIfAbsent(phase, this::timer).record(nanos, TimeUnit.NANOSECONDS);
    }

    private Timer timer(Phase phase) {
        return withHistogram(Timer.builder(PHASE)
                .description("Time that transactions spend in a phase")
                .tag("phase", tag(phase)));
    }

    @Override
    public void committed(long nanos) {
        commitLatency.record(nanos, TimeUnit.NANOSECONDS);
    }

    private Timer withHistogram(Timer.Builder timer) {
        return timer.publishPercentileHistogram()
                .minimumExpectedValue(Duration.ofNanos(100_000))
                .maximumExpectedValue(Duration.ofMinutes(1))
                .register(meters);
    }

    @Override
    public void adopted(Transaction transaction) {
        adopted.increment();
    }

    @Override
    public void paused(PauseQueue.Ending ending, long millis) {
        Timer.builder("assent.pauses")
                .description("Time for which a commit pause held the commits of a group that this node leads. The"
                        + " result is ended (by its reader), expired (at its limit or a change of leader) or refused")
                .tag("result", tag(ending))
                .register(meters)
                .record(millis, TimeUnit.MILLISECONDS);
    }

    private static String tag(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
