package io.assent.participant.internal.cache;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.action.ActionRunner;
import io.assent.participant.internal.action.JournaledActions;
import io.assent.participant.internal.value.CallerContext;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;
import org.springframework.util.function.SingletonSupplier;

/** Makes every {@link CacheManager} bean return a {@link VersionedCache} for the configured names. */
public final class CachePostProcessor implements BeanPostProcessor {

    /** Follows the name of a cache in the name of its companion. */
    private static final String VERSIONS_SUFFIX = "-versions";

    /** Further caches are assembled and checked again when they are used. */
    private static final int MAX_RETAINED_CACHES = 4_096;

    private record Parts(
            String manager,
            String name,
            Cache values,
            @Nullable Cache versions) {}

    private final ConcurrentLruCache<Parts, Cache> listed =
            new ConcurrentLruCache<>(MAX_RETAINED_CACHES, this::assemble);
    private final boolean active;
    private final Set<String> names;
    private final CallerContext context;
    private final Supplier<ActionRunner> actions;
    private final Supplier<CacheInvalidation> handler;

    /** Looks up other beans on first use. The settings of the caches matter only if the SDK is active. */
    public CachePostProcessor(Set<String> names, ListableBeanFactory beans, boolean active) {
        this.active = active;
        this.context = new CallerContext(beans);
        this.names = Set.copyOf(names);
        this.actions = SingletonSupplier.of(() -> beans.getBean(ActionRunner.class));
        this.handler = SingletonSupplier.of(() -> beans.getBean(CacheInvalidation.class));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        if (bean instanceof CacheResolver resolver && !(bean instanceof CacheManager)) {
            return CheckedCacheResolver.isChecked(resolver) ? resolver : checked(resolver);
        }
        if (!(bean instanceof CacheManager manager)) {
            return bean;
        }
        ProxyFactory proxy = proxyOf(manager, ClassUtils.getMethod(manager.getClass(), "getCache", String.class));
        proxy.addAdvice((MethodInterceptor) call -> call.getMethod().getName().equals("getCache")
                        && call.getArguments()[0] instanceof String name
                        && names.contains(name)
                ? versioned(manager, beanName, name)
                : call.proceed());
        proxy.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("resetCaches")) {
                names.forEach(name ->
                        Optional.ofNullable(versioned(manager, beanName, name)).ifPresent(Cache::clear));
            }
            return call.proceed();
        });
        return proxy.getProxy(CachePostProcessor.class.getClassLoader());
    }

    private Object checked(CacheResolver resolver) {
        Method resolve =
                ClassUtils.getMethod(resolver.getClass(), "resolveCaches", CacheOperationInvocationContext.class);
        ProxyFactory proxy = proxyOf(resolver, resolve);
        proxy.addAdvice(new CheckedCacheResolver(resolver, names));
        return proxy.getProxy(CachePostProcessor.class.getClassLoader());
    }

    private static ProxyFactory proxyOf(Object target, Method intercepted) {
        ProxyFactory proxy = new ProxyFactory(target);
        proxy.setProxyTargetClass(!Modifier.isFinal(target.getClass().getModifiers() | intercepted.getModifiers()));
        return proxy;
    }

    private @Nullable Cache versioned(CacheManager manager, String managerName, String name) {
        Cache values = manager.getCache(name);
        if (values == null || TypedCache.unwrap(values) != null) {
            return values;
        }
        try {
            return listed.get(new Parts(managerName, name, values, manager.getCache(name + VERSIONS_SUFFIX)));
        } catch (StartupRefusedException e) {
            // A tenant's cache is first used after the startup, when nothing else would show the remedy.
            throw new IllegalStateException(e.getMessage() + " " + e.action(), e);
        }
    }

    private Cache assemble(Parts parts) {
        Cache versions = parts.versions();
        if (versions == null) {
            throw CacheChecks.unusable(
                    parts.name(),
                    "its cache manager has no cache \"" + parts.name() + VERSIONS_SUFFIX + "\"",
                    "Add that name to spring.cache.cache-names, or to the caches of \"" + parts.manager() + "\".");
        }
        // The cache may decorate a listed one, which withholds its native cache from a transaction.
        TransactionContext.Scope suspended = TransactionContext.suspend();
        try (suspended) {
            VersionedCache cache =
                    new VersionedCache(parts.values(), versions, invalidations(parts.manager(), parts.name()));
            CacheChecks.checkSettings(cache, active);
            return TypedCache.of(cache);
        }
    }

    private VersionedCache.Invalidations invalidations(String managerName, String name) {
        return new VersionedCache.Invalidations() {
            @Override
            public boolean isInDistributedTransaction() {
                return TransactionContext.current() != null
                        && actions.get() instanceof JournaledActions journaled
                        && journaled.isInDistributedTransaction();
            }

            @Override
            public Executor carry() {
                return context.carry();
            }

            @Override
            public void record(Versions own, @Nullable String key) {
                ((JournaledActions) actions.get())
                        .runInChangedBranches(
                                handler.get(),
                                new CacheInvalidation.Entry(
                                        managerName,
                                        name,
                                        key,
                                        own.provider().prefix().orElse(null)),
                                entry -> handler.get().requireReachable(own, entry));
            }
        };
    }
}
