package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Tests consistent caches, which are Spring caches whose evictions are coordinated with the distributed transaction.
 * This class runs {@link CacheContract} with Caffeine, and adds the tests that do not depend on the cache provider.
 */
@SystemTest
class CaffeineCacheTest extends CacheContract {

    private static final String NAMES = "assent.cache.names[0]=items";

    static class Caches {

        @Bean
        CaffeineCacheManager caches(Environment environment) {
            CaffeineCacheManager caches = new CaffeineCacheManager();
            caches.setCacheSpecification(environment.getProperty("test.spec", "maximumSize=1000"));
            caches.setCacheNames(List.of(environment
                    .getProperty("test.caches", "items,items-versions,other")
                    .split(",")));
            return caches;
        }
    }

    static class NotSynchronized {

        @Cacheable("items")
        public String find(String id) {
            return id;
        }
    }

    static class EvictingInitiator {

        @DistributedTransactional
        @CacheEvict("items")
        public void change(String id) {}
    }

    @Override
    RunningService startService() {
        return new RunningService(List.of(Items.class, Caches.class), NAMES);
    }

    @Test
    void cacheManagerAndCachesNotConfiguredAsConsistentKeepTheirCaffeineTypes() {
        assertThat(service.bean(CaffeineCacheManager.class).getCache("other")).isInstanceOf(CaffeineCache.class);
    }

    @Test
    void evictsByAnEqualKeyWithAnotherText() {
        Cache cache = service.bean(CaffeineCacheManager.class).getCache("items");
        TreeSet<String> key = new TreeSet<>(List.of(id, "other"));
        assertThat(cache.get(key, () -> "old")).isEqualTo("old");

        service.commit(() -> cache.evict(key.reversed()));
        service.awaitActions();

        assertThat(cache.get(key, () -> "new")).isEqualTo("new");
    }

    @Test
    void anInvalidationThatCannotBeRecordedAbortsAlthoughItsErrorIsCaught() {
        assertThatThrownBy(() -> service.commit(() -> {
                    service.work().shop(this::insert);
                    TransactionContext context = TransactionContext.current();
                    Runnable onOtherThread = () -> {
                        TransactionContext.Scope bound = context.bind();
                        assertThatThrownBy(() -> items.evict(id));
                        bound.close();
                    };
                    CompletableFuture.runAsync(onOtherThread, Thread::startVirtualThread)
                            .join();
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("was not recorded");
    }

    @Test
    void startupFailsIfAConsistentCacheIsMissingNeverExpiresOrHasUnsupportedAnnotations() {
        List<Class<?>> caches = List.of(Caches.class);

        assertThat(RunningService.startupFailure(List.of(), NAMES)).hasMessageContaining("no cache manager has it");
        assertThat(RunningService.startupFailure(caches, NAMES, "test.caches=items"))
                .hasMessageContaining("items-versions");
        assertThat(RunningService.startupFailure(caches, NAMES, "test.spec=")).hasMessageContaining("never expire");
        assertThat(RunningService.startupFailure(List.of(Caches.class, NotSynchronized.class), NAMES))
                .hasMessageContaining("NotSynchronized.find would never fill it");
        assertThat(RunningService.startupFailure(List.of(Caches.class, EvictingInitiator.class), NAMES))
                .hasMessageContaining("EvictingInitiator.change would invalidate it after");
    }

    @Test
    void evictionFollowsTheLocalTransactionIfAssentIsDisabled() {
        try (RunningService local =
                new RunningService(List.of(Items.class, Caches.class), NAMES, "assent.enabled=false")) {
            Items cached = local.bean(Items.class);
            assertThat(cached.exists(id, () -> false)).isFalse();

            local.commit(() -> cached.evictAroundBranch(id, () -> {}));

            assertThat(cached.exists(id, () -> true)).isTrue();
        }
    }

    static class Loading {
        @Bean
        CaffeineCacheManager caches() {
            CaffeineCacheManager caches = new CaffeineCacheManager();
            caches.setCacheLoader(key -> 1);
            return caches;
        }
    }

    @Test
    void startupFailsIfAConsistentCacheHasALoader() {
        assertThat(RunningService.startupFailure(List.of(Loading.class), NAMES)).hasMessageContaining("CacheLoader");
    }

    @Test
    void loaderMayReadItsOwnCache() {
        Cache cache = service.bean(CaffeineCacheManager.class).getCache("items");

        assertThat(depth(cache, 200)).isEqualTo(200);
        assertThat(cache.get(id + 200, Integer.class)).isEqualTo(200);
    }

    @Test
    void derivedValueIsNotBuiltFromAnEntryThatAwaitsItsInvalidation() {
        Cache cache = service.bean(CaffeineCacheManager.class).getCache("items");
        cache.get(id, () -> "old");

        assertThat(cache.get(id + "-derived", () -> cache.get(id, () -> "new"))).isEqualTo("new");
    }

    @Test
    void resetOfAllCachesIsRepeatedAfterTheCommit() {
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> {
            insert();
            service.bean(CaffeineCacheManager.class).resetCaches();
        }));
        assertThat(read()).isFalse();

        call.commit();
        service.awaitActions();

        assertThat(read()).isTrue();
    }

    private int depth(Cache cache, int level) {
        return level == 0 ? 0 : cache.get(id + level, () -> depth(cache, level - 1) + 1);
    }

    @Test
    void nativeKeysCanBeEvictedByPatternOnlyOutsideADistributedTransaction() {
        Cache cache = service.bean(CaffeineCacheManager.class).getCache("items");
        Runnable byPattern = () -> ((com.github.benmanes.caffeine.cache.Cache<?, ?>) cache.getNativeCache())
                .asMap().keySet().stream()
                        .filter(key -> key.toString().startsWith(id))
                        .forEach(cache::evict);
        cache.get(id, () -> "old");

        assertThatThrownBy(() -> service.commit(byPattern)).hasMessageContaining("allEntries = true");
        byPattern.run();

        assertThat(cache.get(id)).isNull();
    }

    @Test
    void evictionByAnAsynchronousMethodIsRepeatedAfterTheCommit() {
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> {
            insert();
            CompletableFuture<String> result = new CompletableFuture<>();
            CompletableFuture<String> evicted = items.evictAfter(id, result);
            CompletableFuture.runAsync(() -> result.complete("done"), Thread::startVirtualThread)
                    .join();
            evicted.join();
        }));
        assertThat(read()).isFalse();

        call.commit();
        service.awaitActions();

        assertThat(read()).isTrue();
    }

    @Test
    void nativeInvalidationBehindATypeCheckIsAppliedAfterTheCommit() {
        Cache cache = service.bean(CaffeineCacheManager.class).getCache("items");
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> {
            insert();
            if (cache instanceof CaffeineCache caffeine) {
                caffeine.getNativeCache().invalidate(id);
            }
        }));
        assertThat(read()).isFalse();

        call.commit();
        service.awaitActions();

        assertThat(read()).isTrue();
    }

    static class ExpiringByKey {

        private final AtomicLong nanos = new AtomicLong();

        @Bean
        CaffeineCacheManager caches() {
            CaffeineCacheManager caches = new CaffeineCacheManager();
            caches.setCacheSpecification("maximumSize=100");
            Expiry<Object, Object> expiry =
                    Expiry.accessing((key, value) -> Duration.ofHours(key.equals("live") ? 1 : 9));
            caches.registerCustomCache(
                    "items",
                    Caffeine.newBuilder().ticker(nanos::get).expireAfter(expiry).build());
            return caches;
        }
    }

    @Test
    void expiryReceivesTheApplicationsKeyAndASlowLoadIsStillInvalidated() {
        try (RunningService other = new RunningService(List.of(ExpiringByKey.class), NAMES)) {
            Cache cache = other.bean(CaffeineCacheManager.class).getCache("items");
            List.of("live", "archived").forEach(key -> cache.get(key, () -> "old"));
            other.bean(ExpiringByKey.class).nanos.set(Duration.ofHours(2).toNanos());
            cache.get("slow", () -> {
                CompletableFuture.runAsync(() -> other.commit(() -> cache.evict("slow")), Thread::startVirtualThread)
                        .join();
                return "old";
            });

            assertThat(cache.get("live", () -> "new")).isEqualTo("new");
            assertThat(cache.get("archived", () -> "new")).isEqualTo("old");
            assertThat(cache.get("slow", () -> "new")).isEqualTo("new");
            assertThat(depth(cache, 50)).isEqualTo(50);
        }
    }

    static class ResolverBean implements CachingConfigurer {

        @Autowired
        private BeanFactory beans;

        @Bean
        CacheResolver resolver(CaffeineCacheManager caches) {
            return new SimpleCacheResolver(caches);
        }

        @Override
        public CacheResolver cacheResolver() {
            return beans.getBean(CacheResolver.class);
        }
    }

    @Test
    void resolverBeanRecordsAnAsynchronousEvictionOnce() {
        try (RunningService other = new RunningService(List.of(Items.class, Caches.class, ResolverBean.class), NAMES)) {
            other.commit(() -> {
                assertThat(other.bean(Items.class).evictAfter(id, new CompletableFuture<>()))
                        .isNotDone();
                assertThat(other.actions()).hasSize(1);
            });
        }
    }
}
