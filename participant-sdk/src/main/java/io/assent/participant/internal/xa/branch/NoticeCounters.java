package io.assent.participant.internal.xa.branch;

import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts unusual events on branches, and logs those that need an operator as errors. This class is thread-safe. */
public final class NoticeCounters {

    private static final Logger LOG = LoggerFactory.getLogger(NoticeCounters.class);

    private final String participant;
    private final Map<Notice, Long> counts = new ConcurrentHashMap<>();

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
        if (notice.isAlert()) {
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

    /** Returns how often the notice has occurred since startup. */
    long count(Notice notice) {
        return counts.getOrDefault(notice, 0L);
    }
}
