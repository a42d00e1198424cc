package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.store.ReplicaDetector;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.util.ClassUtils;

/**
 * Creates the proxies that replace the application's data sources. A proxy passes {@code getConnection} to a
 * {@link WatchedDataSource}, and all other calls to the original.
 *
 * <p>A <i>router</i> is a data source that selects one of several others by a key on the thread. Its proxy also rejects
 * statements that would run in the wrong database (see {@link SpringRouter} and {@link DynamicRouter}).
 */
final class DataSourceProxies {

    private DataSourceProxies() {}

    /** Returns a proxy of the data source. It has the same class, if that class can be extended. */
    static DataSource watch(DataSource target, String name, UnitOfWorkTracker units, ReplicaDetector replicas) {
        if (target instanceof InterceptedDataSource) {
            return target;
        }
        WatchedDataSource watched = new WatchedDataSource(target, name, units, replicas);
        ClassLoader targetLoader = target.getClass().getClassLoader();
        // The class loader of an application server's own pool does not see the SDK.
        boolean seesSdk = ClassUtils.isVisible(InterceptedDataSource.class, targetLoader);
        ProxyFactory proxy = new ProxyFactory(target);
        proxy.addInterface(InterceptedDataSource.class);
        proxy.setProxyTargetClass(seesSdk && AnnotationPointcuts.canBeSubclassed(target.getClass()));
        if (isDynamicRouter(target)) {
            DynamicRouter.install(target, proxy, units, replicas);
        } else if (isRouter(target, SpringRouter.TYPE)) {
            SpringRouter.install(target, name, proxy);
        }
        proxy.addAdvice((MethodInterceptor) call -> opensConnection(call)
                ? ConnectionSubclass.of(call.getMethod().getReturnType(), watched.connection(call))
                : call.proceed());
        return (DataSource) proxy.getProxy(seesSdk ? targetLoader : InterceptedDataSource.class.getClassLoader());
    }

    /**
     * Returns whether the data source is the router of the library dynamic-datasource. The proxy of a scoped bean does
     * not count, because the pools behind it change.
     */
    static boolean isDynamicRouter(DataSource dataSource) {
        return isRouter(dataSource, DynamicRouter.TYPE);
    }

    private static boolean isRouter(DataSource dataSource, String type) {
        ClassLoader loader = DataSourceProxies.class.getClassLoader();
        return !(dataSource instanceof ScopedObject)
                && ClassUtils.isPresent(type, loader)
                && ClassUtils.resolveClassName(type, loader).isInstance(dataSource);
    }

    /** Recognizes {@code getConnection} by its name, because a pool such as Druid has variants of its own. */
    static boolean opensConnection(MethodInvocation call) {
        return call.getMethod().getName().equals("getConnection");
    }

    /** Continues an intercepted call of {@code getConnection}. */
    static Connection proceed(MethodInvocation call) throws SQLException {
        try {
            return (Connection) Objects.requireNonNull(call.proceed());
        } catch (SQLException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new UndeclaredThrowableException(e);
        }
    }
}
