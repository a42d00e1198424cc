package io.assent.participant.internal.xa.branch;

import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of an object mapper's second-level cache whose rows a unit of work or a branch has changed, and the
 * invalidations that must follow its commit or rollback. Like the mapper's own list for a local transaction, its size
 * is proportional to the number of writes, and it is cleared at the end.
 *
 * <p>Any thread may call {@link #contains}. The other methods need the unit's thread or the branch's lock.
 */
public final class CacheChanges {

    private static final Logger LOG = LoggerFactory.getLogger(CacheChanges.class);

    private final Set<Object> parts = ConcurrentHashMap.newKeySet();
    private final List<Runnable> invalidations = new ArrayList<>();

    /** Records that a part of the cache, such as an entry or a region, does not reflect the uncommitted work. */
    public void add(Object part) {
        parts.add(part);
    }

    /** Returns whether the part has been {@linkplain #add added}. */
    public boolean contains(Object part) {
        return parts.contains(part);
    }

    /** Keeps an invalidation until the work has been committed or rolled back. */
    public void defer(Runnable invalidation) {
        invalidations.add(invalidation);
    }

    void addAll(CacheChanges other) {
        parts.addAll(other.parts);
        invalidations.addAll(other.invalidations);
    }

    /** Runs the invalidations in order, and forgets them. A failure is only logged, as it cannot change the outcome. */
    public void complete(@Nullable TransactionId transaction) {
        RuntimeException failure = null;
        for (Runnable invalidation : invalidations) {
            try {
                invalidation.run();
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        invalidations.clear();
        parts.clear();
        if (failure != null) {
            LOG.error(
                    "Failed to invalidate the second-level cache, which may now hold obsolete values. Clear the cache:"
                            + " transaction={}",
                    transaction,
                    failure);
        }
    }
}
