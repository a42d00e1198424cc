package io.assent.participant.internal.xa.mybatis;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import java.util.Comparator;
import org.apache.ibatis.cache.Cache;
import org.apache.ibatis.executor.Executor;
import org.apache.ibatis.mapping.MappedStatement;
import org.apache.ibatis.plugin.Interceptor;
import org.apache.ibatis.plugin.Intercepts;
import org.apache.ibatis.plugin.Invocation;
import org.apache.ibatis.plugin.Signature;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ResultHandler;
import org.apache.ibatis.session.RowBounds;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rejects MyBatis's mapper caches, which are its second-level caches. MyBatis fills them when a unit of work ends,
 * before the outcome is known, so later transactions would build on aborted or obsolete values.
 *
 * <p>A session's local cache is allowed. In a distributed transaction, it is cleared before each statement that runs
 * without a Spring transaction, because it could be stale.
 */
@Intercepts({
    @Signature(
            type = Executor.class,
            method = "update",
            args = {MappedStatement.class, Object.class}),
    @Signature(
            type = Executor.class,
            method = "query",
            args = {MappedStatement.class, Object.class, RowBounds.class, ResultHandler.class})
})
public final class MapperCacheGuard implements Interceptor {

    private static final String REMEDY = "Set mybatis.configuration.cache-enabled=false (with MyBatis-Plus,"
            + " mybatis-plus.configuration.cache-enabled=false), or remove @CacheNamespace and"
            + " <cache/> from the mappers. A Spring cache that is listed in assent.cache.names can replace them.";

    private MapperCacheGuard() {}

    /**
     * Checks the mappers that are known now. Those that are registered later are checked when a distributed transaction
     * uses them.
     *
     * @throws StartupRefusedException if a mapper has a cache
     */
    public static void install(Configuration configuration) {
        configuration.addInterceptor(new MapperCacheGuard());
        if (!configuration.isCacheEnabled()) {
            return;
        }
        // Each cache is listed under its short and its qualified name. The longest name is a qualified one.
        configuration.getCacheNames().stream()
                .max(Comparator.comparingInt(String::length))
                .ifPresent(cache -> {
                    throw new StartupRefusedException(problem(cache), REMEDY);
                });
    }

    @Override
    public Object intercept(Invocation invocation) throws Throwable {
        if (TransactionContext.current() == null) {
            return invocation.proceed();
        }
        MappedStatement statement = (MappedStatement) invocation.getArgs()[0];
        Cache cache = statement.getCache();
        if (cache != null && statement.getConfiguration().isCacheEnabled()) {
            throw new WorkOutsideBranchException(problem(cache.getId()) + " " + REMEDY);
        }
        if (!TransactionSynchronizationManager.isActualTransactionActive()) {
            // The session of a SUPPORTS method does not learn of changes that the sessions of inner units have made.
            ((Executor) invocation.getTarget()).clearLocalCache();
        }
        return invocation.proceed();
    }

    private static String problem(String cache) {
        return "The MyBatis cache \"" + cache
                + "\" would expose changes before their distributed transaction has committed.";
    }
}
