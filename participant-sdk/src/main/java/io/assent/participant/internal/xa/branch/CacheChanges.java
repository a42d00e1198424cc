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
 * Collects the changes that a unit of work or a branch makes to data in the second-level cache of an object-relational
 * mapper, such as Hibernate. An instance holds the parts of the cache whose rows have changed, and the invalidations
 * that must follow the commit or rollback. Like the mapper's own list for a local transaction, it grows with the number
 * of writes, and is cleared by {@link #complete}.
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

    /**
     * Runs all invalidations in order, and forgets them. Failures cannot change the outcome, so the last one is logged
     * and none is thrown.
     */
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
