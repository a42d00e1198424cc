package io.assent.participant.internal.xa.branch;

import io.assent.protocol.TransactionId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clears a mapper's caches after the commit of a branch whose {@link CacheChanges} are unknown. Recovery starts before
 * the mapper does, and a cache can outlive the process, so an earlier commit is remembered. This class is thread-safe.
 */
final class AdoptedCommits {

    private static final Logger LOG = LoggerFactory.getLogger(AdoptedCommits.class);

    private volatile boolean occurred;
    private volatile @Nullable Runnable clearCaches;

    void setAction(Runnable action) {
        clearCaches = action;
        if (occurred) {
            action.run();
        }
    }

    void record(TransactionId transaction) {
        occurred = true;
        Runnable action = clearCaches;
        try {
            if (action != null) {
                action.run();
            }
        } catch (RuntimeException e) {
            LOG.error(
                    "Failed to clear the second-level cache, which may now hold obsolete values: transaction={}",
                    transaction,
                    e);
        }
    }
}
