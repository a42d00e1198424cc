package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.xa.branch.NoticeCounters.Contradiction;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the branches that have met two outcomes to the coordinators, which store them as heuristic outcomes (rule P16).
 * A reply alone would not do: a lookup has none, and a coordinator may have stopped waiting for it.
 */
public final class ContradictionReporter extends PeriodicReporter {

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);
    private static final int MAX_REMEMBERED = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(ContradictionReporter.class);

    private final NoticeCounters notices;
    private final Sender sender;
    private final Throttle warnings = new Throttle(Duration.ofHours(1));

    /** A pre-committed branch meets its contradiction in every lookup, and must not reopen a resolved one. */
    private final SequencedSet<Contradiction> reported = new LinkedHashSet<>();

    /** Sends one report to the coordinators. */
    @FunctionalInterface
    public interface Sender {

        /** Throws a {@link RuntimeException} if the report must be repeated. */
        void send(TransactionId transaction, String participant, HeuristicKind kind);
    }

    public ContradictionReporter(String participant, NoticeCounters notices, Sender sender) {
        super("assent-contradictions-" + participant);
        this.notices = notices;
        this.sender = sender;
    }

    /** Sends the oldest report. One that fails moves to the end of the queue, so that it holds back no other group's. */
    @Override
    protected Duration report() {
        Contradiction next = notices.pollContradiction();
        if (next == null) {
            return INTERVAL;
        }
        try {
            if (!reported.contains(next)) {
                send(next);
            }
            return Duration.ZERO;
        } catch (RuntimeException e) {
            notices.queue(next);
            if (warnings.tryAcquire()) {
                LOG.warn(
                        "Failed to report a branch that has met two outcomes, so the console may not show it yet."
                                + " The report will be retried: transaction={} participant={} cause={}",
                        next.transaction(),
                        next.participant(),
                        e.getMessage());
            }
            return RETRY_DELAY;
        }
    }

    private void send(Contradiction contradiction) {
        sender.send(
                contradiction.transaction(),
                contradiction.participant(),
                contradiction.outcome() == Outcome.COMMITTED ? HeuristicKind.COMMIT : HeuristicKind.ROLLBACK);
        reported.add(contradiction);
        if (reported.size() > MAX_REMEMBERED) {
            reported.removeFirst();
        }
    }
}
