package io.assent.participant.internal.branch;

import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts what is out of the ordinary, and logs as errors what somebody has to look at. Safe for use by several threads. */
public final class NoticeCounters {

    private static final Logger LOG = LoggerFactory.getLogger(NoticeCounters.class);

    private final String participant;
    private final Map<Notice, Long> counts = new ConcurrentHashMap<>();

    /** The notices of one participant. */
    public NoticeCounters(String participant) {
        this.participant = participant;
    }

    /** This happened to the branch of this transaction. */
    void noticed(TransactionId transaction, Notice notice) {
        noticed(transaction, notice, "The runbook says what to do");
    }

    /**
     * This happened to the branch of this transaction.
     *
     * @param advice what to do where it is an alert, a sentence without its full stop
     */
    void noticed(TransactionId transaction, Notice notice, String advice) {
        counts.merge(notice, 1L, Long::sum);
        if (notice.isAlert()) {
            LOG.error(
                    "An operator must look at this branch: notice={} transaction={} participant={} advice=\"{}\"",
                    notice,
                    transaction,
                    participant,
                    advice);
        } else {
            LOG.debug("notice={} transaction={} participant={}", notice, transaction, participant);
        }
    }

    /** How often this was noticed since start. */
    long count(Notice notice) {
        return counts.getOrDefault(notice, 0L);
    }
}
