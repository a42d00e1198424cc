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
 * Integrates a participant with Hibernate. Among other things it guards the second-level and query caches, which
 * Hibernate would fill when a unit of work ends, before the outcome is known.
 */
@AutoConfiguration(
        after = ParticipantAutoConfiguration.class,
        afterName = "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration")
@ConditionalOnClass({EntityManagerFactory.class, SessionFactory.class, EntityManagerHolder.class})
@ConditionalOnBean({EntityManagerFactory.class, XaParticipant.class})
public final class HibernateAutoConfiguration {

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
        Runnable clear = () -> cached.forEach(factory -> factory.getCache().evictAllRegions());
        registries.stream(ObjectProvider.UNFILTERED).forEach(branches -> branches.afterAdoptedCommit(clear));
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
