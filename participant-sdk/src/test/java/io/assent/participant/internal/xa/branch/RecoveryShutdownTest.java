package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the shutdown of a service while its recovery is in a database call. */
@Tag("P8")
class RecoveryShutdownTest {

    private final CountDownLatch inside = new CountDownLatch(1);
    private final CountDownLatch mayEnd = new CountDownLatch(1);
    private final CompletableFuture<Boolean> interrupted = new CompletableFuture<>();

    /** Simulates a slow database call. H2 would close its file if the thread were interrupted. */
    private Set<Object> listing() {
        inside.countDown();
        try {
            mayEnd.await();
            interrupted.complete(Thread.interrupted());
        } catch (InterruptedException e) {
            interrupted.complete(true);
        }
        return Set.of();
    }

    @Test
    void shutdownDoesNotInterruptARunningDatabaseCall_P8() throws Exception {
        BranchResource resource = stub(BranchResource.class, "prepared", this::listing);
        Ledger ledger = stub(Ledger.class, "isForgotten", () -> false);
        CoordinatorClient coordinators = stub(CoordinatorClient.class, "", () -> {
            throw new CoordinatorUnavailableException("no coordinator responds", null);
        });
        NoticeCounters notices = new NoticeCounters("bank-a");
        BranchRegistry branches = new BranchRegistry(
                resource, ledger, notices, PeerInquirer.NONE, Duration.ofSeconds(2), Duration.ofSeconds(30));
        BranchRecovery recovery = new BranchRecovery(
                branches,
                new HorizonTracker(branches, resource, ledger, coordinators),
                new IncarnationTracker(ledger, coordinators),
                coordinators,
                notices,
                Duration.ofSeconds(30));
        recovery.start();
        assertThat(inside.await(60, TimeUnit.SECONDS)).isTrue();

        Thread ending = Thread.ofPlatform().start(recovery::stop);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> !ending.isAlive() || ending.getState() == Thread.State.TIMED_WAITING);
        mayEnd.countDown();

        assertThat(interrupted.get(60, TimeUnit.SECONDS)).isFalse();
        ending.join();
    }

    /** Returns a stub whose methods with this name prefix call the supplier. Other methods return null. */
    static <T> T stub(Class<T> type, String name, Supplier<Object> result) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, args) -> method.getName().startsWith(name) ? result.get() : null));
    }
}
