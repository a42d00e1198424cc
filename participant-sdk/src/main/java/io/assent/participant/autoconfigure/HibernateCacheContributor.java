package io.assent.participant.autoconfigure;

import io.assent.participant.internal.xa.jpa.BranchAwareCache;
import org.hibernate.cache.internal.NoCachingRegionFactory;
import org.hibernate.cache.spi.CacheImplementor;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.engine.spi.CacheInitiator;
import org.hibernate.service.spi.SessionFactoryServiceContributor;
import org.hibernate.service.spi.SessionFactoryServiceInitiator;
import org.hibernate.service.spi.SessionFactoryServiceInitiatorContext;
import org.hibernate.service.spi.SessionFactoryServiceRegistryBuilder;

/**
 * Gives each session factory that has a cache provider a {@link BranchAwareCache}. Hibernate finds this class through
 * the service loader, so it also reaches the factories that an application builds itself.
 */
public final class HibernateCacheContributor implements SessionFactoryServiceContributor {

    @Override
    public void contribute(SessionFactoryServiceRegistryBuilder services) {
        services.addInitiator(new Initiator());
    }

    private static final class Initiator implements SessionFactoryServiceInitiator<CacheImplementor> {

        @Override
        public Class<CacheImplementor> getServiceInitiated() {
            return CacheImplementor.class;
        }

        @Override
        public CacheImplementor initiateService(SessionFactoryServiceInitiatorContext context) {
            return context.getServiceRegistry().getService(RegionFactory.class) instanceof NoCachingRegionFactory
                    ? CacheInitiator.INSTANCE.initiateService(context)
                    : new BranchAwareCache(context.getSessionFactory());
        }
    }
}
