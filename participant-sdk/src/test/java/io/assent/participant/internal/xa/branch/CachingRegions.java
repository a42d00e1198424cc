package io.assent.participant.internal.xa.branch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.spi.support.DomainDataStorageAccess;
import org.hibernate.cache.spi.support.RegionFactoryTemplate;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;

/**
 * A minimal second-level cache for Hibernate, whose regions are maps. Like a cache server, it keeps the entities when
 * the service stops, so each database needs a region prefix of its own. Its clock advances only when it is read.
 */
public final class CachingRegions extends RegionFactoryTemplate {

    private static final long serialVersionUID = 1L;
    private static final long LOCK_TIMEOUT = 1_000_000;
    private static final AtomicLong CLOCK = new AtomicLong();
    private static final Map<String, Region> REGIONS = new ConcurrentHashMap<>();

    /** Lets all soft locks and pre-invalidations expire. */
    static void expireLocks() {
        CLOCK.addAndGet(2 * LOCK_TIMEOUT);
    }

    @Override
    public long nextTimestamp() {
        return CLOCK.incrementAndGet();
    }

    @Override
    public long getTimeout() {
        return LOCK_TIMEOUT;
    }

    @Override
    protected void prepareForUse(SessionFactoryOptions settings, Map<String, Object> properties) {
        // There is nothing to set up.
    }

    @Override
    protected void releaseFromUse() {
        // There is nothing to release.
    }

    @Override
    protected StorageAccess createQueryResultsRegionStorageAccess(String region, SessionFactoryImplementor factory) {
        return new Region();
    }

    @Override
    protected StorageAccess createTimestampsRegionStorageAccess(String region, SessionFactoryImplementor factory) {
        return new Region();
    }

    @Override
    protected DomainDataStorageAccess createDomainDataStorageAccess(
            DomainDataRegionConfig config, DomainDataRegionBuildingContext context) {
        return REGIONS.computeIfAbsent(qualify(config.getRegionName()), name -> new Region());
    }

    private static final class Region implements DomainDataStorageAccess {
        private final Map<Object, Object> entries = new ConcurrentHashMap<>();

        @Override
        public boolean contains(Object key) {
            return entries.containsKey(key);
        }

        @Override
        public Object getFromCache(Object key, SharedSessionContractImplementor session) {
            return entries.get(key);
        }

        @Override
        public void putIntoCache(Object key, Object value, SharedSessionContractImplementor session) {
            entries.put(key, value);
        }

        @Override
        public void evictData() {
            entries.clear();
        }

        @Override
        public void evictData(Object key) {
            entries.remove(key);
        }

        @Override
        public void release() {
            // The entries outlive the service.
        }
    }
}
