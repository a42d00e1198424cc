package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.Cache;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.springframework.aop.support.AopUtils;

/**
 * Guards the native cache that an application obtains from a {@code CaffeineCache} in {@code assent.cache.names}. An
 * invalidation there would miss the versioned keys and not wait for the commit, so it also goes to the
 * {@link VersionedCache}. Any other access to the entries is rejected in a distributed transaction.
 */
final class NativeCaffeineGuard {

    private NativeCaffeineGuard() {}

    /** Returns a guarded view of the native cache. */
    static Object guard(Object nativeCache, VersionedCache versioned) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            switch (method.getName()) {
                case "invalidate" -> versioned.evict(arguments[0]);
                case "invalidateAll" -> {
                    if (arguments == null) {
                        versioned.clear();
                    } else {
                        ((Iterable<?>) arguments[0]).forEach(versioned::evict);
                    }
                }
                case "stats", "estimatedSize", "toString", "hashCode", "equals" -> {}
                default -> versioned.requireNativeAccess();
            }
            return AopUtils.invokeJoinpointUsingReflection(nativeCache, method, arguments);
        };
        return Proxy.newProxyInstance(Cache.class.getClassLoader(), new Class<?>[] {Cache.class}, handler);
    }
}
