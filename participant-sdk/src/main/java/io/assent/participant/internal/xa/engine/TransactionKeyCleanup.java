package io.assent.participant.internal.xa.engine;

import io.assent.participant.internal.xa.branch.PeriodicReporter;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import java.sql.SQLException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes the expired idempotency keys of transactions every minute, once this instance uses their table. */
public final class TransactionKeyCleanup extends PeriodicReporter {

    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(TransactionKeyCleanup.class);

    private final TransactionKeyTable table;

    public TransactionKeyCleanup(TransactionKeyTable table) {
        super("assent-keys");
        this.table = table;
    }

    @Override
    protected Duration report() {
        try {
            if (table.isSetUp()) {
                table.deleteExpired();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.warn(
                    "Failed to delete expired idempotency keys. The cleanup is repeated later: cause={}", e.toString());
        }
        return INTERVAL;
    }
}
