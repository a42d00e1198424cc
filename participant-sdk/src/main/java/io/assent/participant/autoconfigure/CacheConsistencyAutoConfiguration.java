package io.assent.participant.autoconfigure;

import io.assent.participant.internal.cache.CacheChecks;
import io.assent.participant.internal.cache.CacheInvalidation;
import io.assent.participant.internal.cache.CachePostProcessor;
import io.assent.participant.internal.cache.VersionedCacheMetrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Set;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Keeps the caches in {@code assent.cache.names} consistent with distributed transactions. */
@AutoConfiguration(before = ActionAutoConfiguration.class)
@Conditional(CacheConsistencyAutoConfiguration.HasNames.class)
public final class CacheConsistencyAutoConfiguration {

    /** Unlike {@code @ConditionalOnProperty}, this also matches a YAML list. */
    static final class HasNames implements Condition {

        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !names(context.getEnvironment()).isEmpty();
        }
    }

    static Set<String> names(Environment environment) {
        return Binder.get(environment)
                .bind("assent.cache.names", Bindable.setOf(String.class))
                .orElseGet(Set::of);
    }

    @InfrastructureBean
    static CachePostProcessor assentCachePostProcessor(Environment environment, ListableBeanFactory beans) {
        return new CachePostProcessor(names(environment), beans, SdkMode.of(environment) == SdkMode.ACTIVE);
    }

    @Bean(CacheInvalidation.NAME)
    CacheInvalidation assentCaches(ListableBeanFactory beans) {
        return new CacheInvalidation(beans);
    }

    @Bean
    CacheChecks assentCacheChecks(Environment environment, ListableBeanFactory beans) {
        return new CacheChecks(names(environment), beans);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({CacheMeterBinderProvider.class, MeterBinder.class})
    static final class Metrics {

        @Bean
        VersionedCacheMetrics assentCacheMetrics(ObjectProvider<CacheMeterBinderProvider<?>> providers) {
            return new VersionedCacheMetrics(providers);
        }
    }
}
