package io.assent.participant.internal.xa.jpa;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.hibernate.cache.spi.QueryKey;
import org.hibernate.cache.spi.QueryResultsCache;
import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.TimestampsCache;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules of {@link BranchAwareCache} to query results. A <em>space</em> is Hibernate's term for a table that
 * a query reads.
 *
 * <p>Hibernate hides the results for a changed table by giving the table a timestamp in the future. That is not enough
 * for a branch: the branch can stay open beyond that time, and any other commit to the table replaces the timestamp.
 * The branch would then read a result that lacks its changes, so {@code get} reports a miss if the branch has changed
 * one of the query's spaces.
 */
record GuardedQueryCache(QueryResultsCache target, CacheGuard guard) implements QueryResultsCache {

    @Override
    public QueryResultsRegion getRegion() {
        return target.getRegion();
    }

    @Override
    public boolean put(QueryKey key, List<?> result, SharedSessionContractImplementor session) {
        return guard.mayPutLoaded() && target.put(key, result, session);
    }

    @Override
    public @Nullable List<?> get(QueryKey key, Set<String> spaces, SharedSessionContractImplementor session) {
        return spaces.stream().anyMatch(guard::isChanged) ? null : target.get(key, spaces, session);
    }

    @Override
    public @Nullable List<?> get(QueryKey key, String[] spaces, SharedSessionContractImplementor session) {
        return Arrays.stream(spaces).anyMatch(guard::isChanged) ? null : target.get(key, spaces, session);
    }

    /** Records the query spaces that a branch changes, and invalidates them at its outcome. */
    record Timestamps(TimestampsCache target, CacheGuard guard) implements TimestampsCache {

        @Override
        public TimestampsRegion getRegion() {
            return target.getRegion();
        }

        @Override
        public void preInvalidate(String[] spaces, SharedSessionContractImplementor session) {
            Arrays.stream(spaces).forEach(guard::recordChange);
            target.preInvalidate(spaces, session);
        }

        @Override
        public void invalidate(String[] spaces, SharedSessionContractImplementor session) {
            // In a branch, the guard defers the invalidation until the outcome. Without spaces, nothing needs to wait.
            if (spaces.length == 0 || !guard.defer(() -> target.invalidate(spaces, session))) {
                target.invalidate(spaces, session);
            }
        }

        @Override
        public boolean isUpToDate(String[] spaces, Long timestamp, SharedSessionContractImplementor session) {
            return target.isUpToDate(spaces, timestamp, session);
        }

        @Override
        public boolean isUpToDate(Collection<String> spaces, Long timestamp, SharedSessionContractImplementor session) {
            return target.isUpToDate(spaces, timestamp, session);
        }

        @Override
        public void clear() {
            target.clear();
        }
    }
}
