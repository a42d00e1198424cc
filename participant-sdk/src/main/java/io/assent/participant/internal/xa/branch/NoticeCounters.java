package io.assent.participant.internal.xa.branch;

import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts unusual events on branches, and logs those that need an operator as errors. It queues the contradictions among
 * them for the {@link ContradictionReporter}. This class is thread-safe.
 */
public final class NoticeCounters {

    private static final int MAX_UNREPORTED = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(NoticeCounters.class);

    private final String participant;
    private final Map<Notice, Long> counts = new ConcurrentHashMap<>();
    private final Queue<Contradiction> unreported = new LinkedBlockingQueue<>(MAX_UNREPORTED);

    /**
     * A branch that has met two outcomes (rule P16).
     *
     * @param outcome the branch's own outcome
     */
    record Contradiction(TransactionId transaction, String participant, Outcome outcome) {}

    public NoticeCounters(String participant) {
        this.participant = participant;
    }

    void record(TransactionId transaction, Notice notice) {
        record(transaction, notice, "See the runbook");
    }

    /**
     * Records a notice for the transaction's branch, with specific advice.
     *
     * @param advice the remedy to log if the notice is an alert, as a sentence without the final period
     */
    void record(TransactionId transaction, Notice notice, String advice) {
        counts.merge(notice, 1L, Long::sum);
        Outcome own = notice.contradictedOutcome();
        if (own != null) {
            LOG.error(
                    "A branch needs an operator's attention: notice={} transaction={} participant={} branchOutcome={}"
                            + " reportedOutcome={} advice=\"{}\"",
                    notice,
                    transaction,
                    participant,
                    own,
                    own == Outcome.COMMITTED ? Outcome.ABORTED : Outcome.COMMITTED,
                    advice);
            queue(new Contradiction(transaction, participant, own));
        } else if (notice.isAlert()) {
            LOG.error(
                    "A branch needs an operator's attention: notice={} transaction={} participant={} advice=\"{}\"",
                    notice,
                    transaction,
                    participant,
                    advice);
        } else if (LOG.isDebugEnabled()) {
            LOG.debug("notice={} transaction={} participant={}", notice, transaction, participant);
        }
    }

    /** Queues a contradiction, unless it is queued already. Beyond the limit, only the log and the counter show it. */
    void queue(Contradiction contradiction) {
        if (!unreported.contains(contradiction)) {
            unreported.offer(contradiction);
        }
    }

    /** Removes and returns the oldest queued contradiction, or returns null if there is none. */
    @Nullable
    Contradiction pollContradiction() {
        return unreported.poll();
    }

    /** Returns how often the notice has occurred since startup. */
    long count(Notice notice) {
        return counts.getOrDefault(notice, 0L);
    }
}
