package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.ParticipantProperties.SecondLevelCache;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.jpa.BranchAwareCache;
import io.assent.participant.internal.xa.jpa.HibernateSupport;
import io.assent.participant.internal.xa.jpa.InheritedFilters;
import io.assent.participant.internal.xa.jpa.PostCommitListeners;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.XaParticipant;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import org.hibernate.SessionFactory;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.EntityManagerHolder;

/**
 * Integrates a participant with Hibernate. Hibernate assumes that its changes are committed when the Spring transaction
 * commits, but the outcome of a distributed transaction comes later. This configuration therefore keeps uncommitted
 * changes out of the second-level and query caches, and delays the post-commit listeners.
 */
@AutoConfiguration(
        after = ParticipantAutoConfiguration.class,
        afterName = "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration")
@ConditionalOnClass({EntityManagerFactory.class, SessionFactory.class, EntityManagerHolder.class})
@ConditionalOnBean({EntityManagerFactory.class, XaParticipant.class})
public final class HibernateAutoConfiguration {

    /**
     * Copies the filters of a request's session, such as a tenant filter, to the sessions that replace it while the SDK
     * has set it aside.
     */
    @InfrastructureBean
    static InheritedFilters assentInheritedFilters(UnitOfWorkTracker units) {
        return new InheritedFilters(units);
    }

    @Bean
    HibernateSupport assentHibernateSupport(UnitOfWorkTracker units) {
        return new HibernateSupport(units);
    }

    @Bean
    SmartInitializingSingleton assentSessionFactorySetup(
            ObjectProvider<EntityManagerFactory> factories,
            ParticipantProperties properties,
            UnitOfWorkTracker units,
            ObjectProvider<BranchRegistry> registries,
            HibernateSupport hibernate) {
        return () -> {
            List<SessionFactoryImplementor> all = factories.stream(ObjectProvider.UNFILTERED)
                    .map(factory -> factory.unwrap(SessionFactoryImplementor.class))
                    .toList();
            guardCaches(all, properties, units, registries);
            if (properties.checkUnsavedEntities()) {
                all.forEach(hibernate::listenTo);
            }
            all.forEach(factory -> PostCommitListeners.install(factory, units));
        };
    }

    /** Rejects the factories that have a cache, or makes their caches wait for the outcome of each transaction. */
    private static void guardCaches(
            List<SessionFactoryImplementor> factories,
            ParticipantProperties properties,
            UnitOfWorkTracker units,
            ObjectProvider<BranchRegistry> registries) {
        List<SessionFactoryImplementor> cached =
                factories.stream().filter(HibernateAutoConfiguration::isCached).toList();
        if (cached.isEmpty()) {
            return;
        }
        if (properties.secondLevelCache() == SecondLevelCache.REFUSE) {
            throw new StartupRefusedException(
                    "Hibernate's second-level or query cache would expose changes before their"
                            + " distributed transaction has committed.",
                    "Set assent.participant.second-level-cache=evict, which keeps those changes out of the caches."
                            + " Or disable both caches, by setting hibernate.cache.use_second_level_cache and"
                            + " hibernate.cache.use_query_cache to false in spring.jpa.properties.");
        }
        cached.forEach(factory -> cacheOf(factory).follow(units));
        // Another process has done the work of an adopted branch, so this instance does not know which entries are
        // stale after that branch's commit.
        Runnable clearCaches =
                () -> cached.forEach(factory -> factory.getCache().evictAllRegions());
        registries.stream(ObjectProvider.UNFILTERED).forEach(branches -> branches.afterAdoptedCommit(clearCaches));
    }

    private static BranchAwareCache cacheOf(SessionFactoryImplementor factory) {
        if (factory.getCache() instanceof BranchAwareCache cache) {
            return cache;
        }
        throw new StartupRefusedException(
                "The SDK cannot keep uncommitted changes out of Hibernate's cache, because the cache service is "
                        + factory.getCache().getClass().getName() + " instead of the SDK's.",
                "Remove the SessionFactoryServiceContributor that replaces the service. If the application is"
                        + " repackaged, merge the files in META-INF/services.");
    }

    private static boolean isCached(SessionFactoryImplementor factory) {
        SessionFactoryOptions options = factory.getSessionFactoryOptions();
        return options.isSecondLevelCacheEnabled() || options.isQueryCacheEnabled();
    }
}
