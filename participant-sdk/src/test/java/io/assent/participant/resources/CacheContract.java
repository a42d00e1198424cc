package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.participant.Branch;
import io.assent.participant.internal.action.ActionInterceptor;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/**
 * Tests consistent caches, which are Spring caches whose evictions are coordinated with the distributed transaction.
 * Each subclass supplies one cache provider. The tests cache a boolean that says whether an item exists in the
 * database.
 */
@Tag("R9")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CacheContract {

    @AutoClose
    RunningService service;

    Items items;
    String id;

    /** Starts the service with {@link Items} and a cache manager. */
    abstract RunningService startService();

    @EnableCaching
    static class Items {

        @Cacheable(cacheNames = "items", key = "#id", sync = true)
        public boolean exists(String id, BooleanSupplier loader) {
            return loader.getAsBoolean();
        }

        /** Spring's cache advice runs around that of the branch, and so evicts after the unit of work has ended. */
        @Branch
        @CacheEvict(cacheNames = "items", key = "#id")
        public void evictAroundBranch(String id, Runnable work) {
            work.run();
        }

        @CacheEvict(cacheNames = "items", key = "#id")
        public void evict(String id) {}

        @CacheEvict(cacheNames = "items", key = "#id")
        public CompletableFuture<String> evictAfter(String id, CompletableFuture<String> result) {
            return result;
        }

        @CacheEvict(cacheNames = "items", allEntries = true)
        public void evictAll() {}

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void withoutShopTransaction(Runnable work) {
            work.run();
        }

        @CachePut(cacheNames = "items", key = "#id")
        public boolean put(String id, boolean value) {
            return value;
        }
    }

    @BeforeAll
    void start() {
        service = startService();
        items = service.bean(Items.class);
    }

    @BeforeEach
    void chooseItem() {
        id = UUID.randomUUID().toString();
    }

    void insert() {
        service.shop().update("INSERT INTO item VALUES (?)", id);
    }

    boolean load(JdbcTemplate database) {
        return !database.queryForList("SELECT id FROM item WHERE id = ?", id).isEmpty();
    }

    boolean read() {
        return items.exists(id, () -> load(service.shop()));
    }

    void assertCached(boolean expected) {
        assertThat(items.exists(id, () -> {
                    throw new AssertionError("The value is not cached");
                }))
                .isEqualTo(expected);
    }

    Stream<Named<Runnable>> changes() {
        Consumer<Runnable> inBranch = invalidation -> service.work().shopBranch(() -> {
            invalidation.run();
            insert();
        });
        return Stream.of(
                Named.of("evict around the branch", () -> items.evictAroundBranch(id, this::insert)),
                Named.of("evict in the branch", () -> inBranch.accept(() -> items.evict(id))),
                Named.of("evict all", () -> inBranch.accept(items::evictAll)),
                Named.of("put", () -> inBranch.accept(() -> items.put(id, true))));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void entryIsInvalidatedOnlyWhenTheTransactionCommits(Runnable change) {
        assertThat(read()).isFalse();
        service.abort(change);
        assertThat(read()).isFalse();

        RunningService.Call call = service.call(change);
        assertCached(false);
        call.commit();
        service.awaitActions();

        assertThat(read()).isTrue();
        assertCached(true);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void valueLoadedBeforeACommitIsNotServedFromTheCacheAfterwards(Runnable change) {
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        CompletableFuture<Void> committed = new CompletableFuture<>();
        CompletableFuture<Boolean> slowReader = CompletableFuture.supplyAsync(
                () -> items.exists(id, () -> {
                    boolean old = load(service.shop());
                    loaded.complete(null);
                    committed.join();
                    return old;
                }),
                Thread::startVirtualThread);
        loaded.join();
        try {
            service.commit(change);
        } finally {
            committed.complete(null);
        }

        assertThat(slowReader.join()).isFalse();
        assertThat(read()).isTrue();
    }

    @Test
    void aTransactionSeesItsOwnChangeAndDoesNotCacheIt() {
        Runnable changeAndRead = () -> service.work().shop(() -> {
            insert();
            assertThat(read()).isTrue();
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        });
        changeAndRead.run();
        assertThat(read()).isFalse();

        service.abort(() -> {
            service.work().shop(this::insert);
            assertThat(read()).isTrue();
        });
        assertCached(false);
    }

    @Test
    void valueCachedBetweenAnEvictionAndItsLocalCommitIsNotServedAfterwards() {
        service.work().shop(() -> {
            insert();
            items.evict(id);
            assertThat(CompletableFuture.supplyAsync(this::read, Thread::startVirtualThread)
                            .join())
                    .isFalse();
        });

        assertThat(read()).isTrue();
    }

    /** The first branch's invalidation is followed by a fill from the second database, which has not committed yet. */
    @Test
    void anEntryIsInvalidatedAfterTheLastDatabaseHasCommitted() {
        BooleanSupplier readStock = () -> items.exists(id, () -> load(service.stock()));
        CompletableFuture<Boolean> between = new CompletableFuture<>();
        service.bean(RunningService.Steps.class).next(ActionInterceptor.Step.CONFIRM, confirm -> {
            confirm.run();
            between.complete(readStock.getAsBoolean());
        });

        service.commit(() -> service.work().shop(() -> {
            service.work().stock(() -> service.stock().update("INSERT INTO item VALUES (?)", id));
            items.evict(id);
        }));

        assertThat(between).isDone();
        assertThat(readStock.getAsBoolean()).isTrue();
    }

    @Test
    void evictionAfterARequiresNewWriteTakesEffectEvenIfTheTransactionAborts() {
        assertThat(read()).isFalse();

        service.abort(() -> service.work().shop(() -> {
            items.inNewTransaction(this::insert);
            items.evict(id);
        }));

        assertThat(read()).isTrue();
    }

    @Test
    void workThatSuspendsOnlyOneDatabaseNeitherFillsTheCacheNorLosesAnEviction() {
        BooleanSupplier readStock = () -> items.exists(id, () -> load(service.stock()));
        Runnable change = () -> service.work()
                .stock(() -> items.withoutShopTransaction(() -> {
                    service.stock().update("INSERT INTO item VALUES (?)", id);
                    items.evict(id);
                    assertThat(readStock.getAsBoolean()).isTrue();
                }));

        RunningService.Call call = service.call(() -> service.work().shopBranch(change));
        assertThat(readStock.getAsBoolean()).isFalse();
        call.commit();
        service.awaitActions();

        assertThat(readStock.getAsBoolean()).isTrue();
    }

    @Test
    void keysMatchByTheirStringFormAndAKeyWithoutToStringIsRejected() {
        Cache cache = service.bean(CacheManager.class).getCache("items");

        assertThat(cache.get(1L, () -> "first")).isEqualTo("first");
        assertThat(cache.get(1L, String.class)).isEqualTo("first");
        cache.evict(1);
        assertThat(cache.get(1L)).isNull();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cache.evict(new Object()))
                .withMessageContaining("no toString method");
    }
}
