package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.ClassUtils;

/**
 * Intercepts every {@code DataSource} of the application at its connection pool. This post-processor runs before all
 * others, so tenant selectors, lazy proxies and SQL loggers end up in front of the interception and apply in a branch.
 */
public record DataSourcePostProcessor(UnitOfWorkTracker units, ReplicaDetector replicas)
        implements BeanPostProcessor, PriorityOrdered {

    private static final boolean SPRING_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.DelegatingDataSource", DataSourcePostProcessor.class.getClassLoader());

    public DataSourcePostProcessor(UnitOfWorkTracker units) {
        this(units, new ReplicaDetector());
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof DataSource dataSource) || ScopedProxyUtils.isScopedTarget(name)) {
            return bean;
        }
        return SPRING_JDBC && interceptTarget(dataSource, name)
                ? bean
                : DataSourceProxies.watch(dataSource, name, units, replicas);
    }

    private boolean interceptTarget(DataSource dataSource, String name) {
        // Unwrapping a scoped proxy would create its target.
        if (!(dataSource instanceof ScopedObject)) {
            ReadReplica.install(dataSource, name, units, replicas);
        }
        DelegatingDataSource last = DataSourceChain.lastDelegating(dataSource);
        if (last != null) {
            last.setTargetDataSource(
                    DataSourceProxies.watch(Objects.requireNonNull(last.getTargetDataSource()), name, units, replicas));
        }
        return last != null;
    }
}
