package io.assent.participant.internal.xa.jpa;

import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import org.hibernate.cache.internal.EnabledCaching;
import org.hibernate.cache.spi.QueryResultsCache;
import org.hibernate.cache.spi.TimestampsCache;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.metamodel.model.domain.NavigableRole;
import org.jspecify.annotations.Nullable;

/**
 * Hibernate's second-level and query caches, for a session factory whose transactions may be units of work.
 *
 * <p>Hibernate treats the end of a unit as a commit, although the branch is still uncommitted. It would then put the
 * unit's values into the cache and release its soft locks. This class decorates each access to the cache, so that three
 * rules hold:
 *
 * <ul>
 *   <li>A thread that can see a branch's rows puts nothing into the cache.
 *   <li>Unlocking and invalidation wait until the branch has committed or rolled back. They never store a value, so
 *       they are the same for both outcomes.
 *   <li>The entries, regions and query spaces that a branch has changed are cache misses for its own transaction.
 * </ul>
 *
 * <p>A session's {@code CacheMode} cannot do this, because a query can override it and natural IDs ignore it.
 */
public final class BranchAwareCache extends EnabledCaching {

    private static final long serialVersionUID = 1L;

    private final transient CacheGuard guard = new CacheGuard();

    /** Creates a cache that behaves like Hibernate's own until {@link #follow} is called. */
    public BranchAwareCache(SessionFactoryImplementor factory) {
        super(factory);
    }

    /** Applies the rules to these units of work from now on. */
    public void follow(UnitOfWorkTracker units) {
        guard.follow(units);
    }

    @Override
    @SuppressWarnings("deprecation") // Hibernate's persisters obtain their access in no other way.
    public @Nullable EntityDataAccess getEntityRegionAccess(NavigableRole role) {
        EntityDataAccess access = super.getEntityRegionAccess(role);
        return access == null ? null : new GuardedAccess.ForEntity(access, guard);
    }

    @Override
    @SuppressWarnings("deprecation")
    public @Nullable NaturalIdDataAccess getNaturalIdCacheRegionAccessStrategy(NavigableRole role) {
        NaturalIdDataAccess access = super.getNaturalIdCacheRegionAccessStrategy(role);
        return access == null ? null : new GuardedAccess.ForNaturalId(access, guard);
    }

    @Override
    @SuppressWarnings("deprecation")
    public @Nullable CollectionDataAccess getCollectionRegionAccess(NavigableRole role) {
        CollectionDataAccess access = super.getCollectionRegionAccess(role);
        return access == null ? null : new GuardedAccess.ForCollection(access, guard);
    }

    @Override
    public TimestampsCache getTimestampsCache() {
        return new GuardedQueryCache.Timestamps(super.getTimestampsCache(), guard);
    }

    @Override
    public @Nullable QueryResultsCache getQueryResultsCache(@Nullable String region) {
        QueryResultsCache results = super.getQueryResultsCache(region);
        return results == null ? null : new GuardedQueryCache(results, guard);
    }
}
