package io.assent.participant.internal.xa.connection;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.IntroductionAdvisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the intercepted pool behind the participant's data source at startup, and rejects unsafe arrangements.
 *
 * <p>A branch takes its connection from the SDK's own pool, and never calls {@code getConnection} on the intercepted
 * data source. If that method selects a tenant or a role, the branch would run without that tenant or role.
 */
public final class PoolLocator {

    /** The packages of the pools whose {@code getConnection} does nothing that a branch needs. */
    private static final List<String> POOLS = List.of(
            "com.zaxxer.hikari.",
            "org.apache.tomcat.jdbc.pool.",
            "org.apache.commons.dbcp2.",
            "com.alibaba.druid.pool.DruidDataSource");

    private static final String SHARDING_CONNECTION =
            "org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection";

    private PoolLocator() {}

    /**
     * Returns the intercepted pool behind the bean, which it finds by opening one connection through the bean's
     * wrappers.
     *
     * @param bypassWrappers whether the application has declared that branches may skip the {@code getConnection}
     *     method of the intercepted data source
     * @throws StartupRefusedException if there are several databases, or a wrapper would not apply in a branch
     */
    public static WatchedDataSource locate(DataSource bean, String name, boolean bypassWrappers) throws SQLException {
        // The bean may be a router only if it is dynamic-datasource's, whose primary is the participant's database.
        if (DataSourceChain.isRouting(bean) && !DataSourceProxies.isDynamicRouter(DataSourceChain.end(bean))) {
            throw new StartupRefusedException(
                    "The data source \"" + name + "\" routes to several databases ("
                            + AopUtils.getTargetClass(bean).getSimpleName()
                            + "), but a participant has exactly one database.",
                    "Define the participant's data source as a separate bean, and name it in"
                            + " assent.participant.data-source. A branch that is routed to another database is"
                            + " rejected.");
        }
        WatchedDataSource found;
        try (Connection connection = bean.getConnection()) {
            rejectSharding(connection, name);
            if (!WatchedDataSource.wraps(connection, WatchedDataSource.class)) {
                throw new StartupRefusedException(
                        "Unable to intercept the connections of the data source \"" + name + "\".",
                        "Declare the connection pool as a bean, and make sure that the connections of its wrappers"
                                + " delegate unwrap and isWrapperFor. Do not inject the pool into a BeanPostProcessor"
                                + " or a BeanFactoryPostProcessor.");
            }
            found = connection.unwrap(WatchedDataSource.class);
            if (WatchedDataSource.wraps(connection, DynamicRouter.class)) {
                connection.unwrap(DynamicRouter.class).bindTo(found);
            }
        }
        Class<?> bypassed = bypassWrappers ? null : bypassedClass(found.target());
        if (bypassed != null) {
            throw new StartupRefusedException(
                    "A branch would bypass the getConnection method of " + bypassed.getName() + " (data source \""
                            + name + "\"), and with it any tenant, role or logging that the method sets up.",
                    "Declare a plain connection pool as a bean and wrap that bean, for example in a"
                            + " DelegatingDataSource. If branches do not need the method, set"
                            + " assent.participant.bypass-wrappers=true.");
        }
        return found;
    }

    /**
     * Rejects ShardingSphere with a message of its own. A user who followed the advice in the other messages of
     * {@link #locate} would let a branch bypass the sharding rules.
     */
    private static void rejectSharding(Connection connection, String name) {
        ClassLoader loader = PoolLocator.class.getClassLoader();
        if (ClassUtils.isPresent(SHARDING_CONNECTION, loader)
                && WatchedDataSource.wraps(connection, ClassUtils.resolveClassName(SHARDING_CONNECTION, loader))) {
            throw new StartupRefusedException(
                    "The data source \"" + name + "\" uses ShardingSphere, which is not supported.",
                    "Keep the sharded tables out of distributed transactions and saga steps. If the service has another"
                            + " database without sharding, name its bean in assent.participant.data-source. Do not connect"
                            + " to a shard directly, because that would bypass the sharding rules.");
        }
    }

    /**
     * Returns the class whose {@code getConnection} method may do something that a branch would miss, or null if there
     * is none, as with a plain pool.
     */
    private static @Nullable Class<?> bypassedClass(DataSource dataSource) throws SQLException {
        if (dataSource instanceof Advised proxy) {
            // The advice of a scoped proxy only manages the life cycle of its target.
            return !(proxy instanceof ScopedObject) && advisesGetConnection(proxy)
                    ? dataSource.getClass()
                    : bypassedClassBehind(proxy);
        }
        Class<?> type = ClassUtils.getUserClass(dataSource);
        if (Proxy.isProxyClass(type) || AopUtils.isAopProxy(dataSource) || mayAddBehavior(dataSource, type)) {
            return type;
        }
        return DruidFilters.actingOnBorrow(dataSource).orElse(null);
    }

    /**
     * Returns whether any advice of the proxy applies to {@code getConnection}. Advice without a pointcut applies to
     * every method, unless it only introduces an interface.
     */
    private static boolean advisesGetConnection(Advised proxy) {
        Method getConnection = ClassUtils.getMethod(DataSource.class, "getConnection");
        Class<?> target = Objects.requireNonNullElse(proxy.getTargetClass(), DataSource.class);
        return Arrays.stream(proxy.getAdvisors())
                .anyMatch(advisor -> advisor instanceof PointcutAdvisor selective
                        ? selective.getPointcut().getMethodMatcher().matches(getConnection, target)
                        : !(advisor instanceof IntroductionAdvisor));
    }

    private static @Nullable Class<?> bypassedClassBehind(Advised proxy) throws SQLException {
        Object target;
        try {
            target = proxy.getTargetSource().getTarget();
        } catch (Exception e) {
            throw new SQLException("Failed to obtain the target of a DataSource proxy", e);
        }
        return target instanceof DataSource dataSource ? bypassedClass(dataSource) : proxy.getClass();
    }

    /** Returns whether a pool or a wrapper has a {@code getConnection} method that is not known to be harmless. */
    private static boolean mayAddBehavior(DataSource dataSource, Class<?> type) {
        String declaringClass =
                ClassUtils.getMethod(type, "getConnection").getDeclaringClass().getName();
        if (POOLS.stream().anyMatch(declaringClass::startsWith)
                || declaringClass.startsWith("org.springframework.jdbc.datasource.Abstract")) {
            return false;
        }
        return isPool(dataSource) || isWrapper(type);
    }

    private static boolean isPool(DataSource dataSource) {
        return PoolSettings.of(dataSource).url() != null;
    }

    private static boolean isWrapper(Class<?> type) {
        return DataSourceChain.holdsDataSource(type);
    }
}
