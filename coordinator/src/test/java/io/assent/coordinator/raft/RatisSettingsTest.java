package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.ThreadPool;
import org.apache.ratis.util.ConcurrentUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the thread pools and timeouts that Ratis derives from Assent's settings. */
class RatisSettingsTest {

    private static final int BURST = 100;
    private static final int THREADS = 4;

    private final RaftProperties settings =
            RatisSettings.of(LogCluster.properties(Map.of()), new Topology.Peer("n1", "127.0.0.1:1"));

    private ThreadPoolExecutor pool(String name) {
        return (ThreadPoolExecutor)
                (name.equals("server")
                        ? ConcurrentUtils.newThreadPoolWithMax(
                                ThreadPool.serverCached(settings), ThreadPool.serverSize(settings), name)
                        : ConcurrentUtils.newThreadPoolWithMax(
                                ThreadPool.clientCached(settings), ThreadPool.clientSize(settings), name));
    }

    @Test
    void aFollowerCountsAsSlowAfterOneMissedHeartbeat() {
        long heartbeat = Rpc.timeoutMin(settings).toLong(TimeUnit.MILLISECONDS) / 2;

        assertThat(Rpc.slownessTimeout(settings).toLong(TimeUnit.MILLISECONDS))
                .isStrictlyBetween(heartbeat, 2 * heartbeat);
    }

    /** With a single thread, a leadership transfer would block all tasks. A thread per task would be unbounded. */
    @ParameterizedTest
    @ValueSource(strings = {"server", "client"})
    void aBurstOfTasksGrowsThePoolToExactlyFourThreads(String name) throws InterruptedException {
        CountDownLatch busy = new CountDownLatch(THREADS);
        CountDownLatch end = new CountDownLatch(1);
        try (ThreadPoolExecutor pool = pool(name)) {
            for (int i = 0; i < BURST; i++) {
                var _ = pool.submit(() -> {
                    busy.countDown();
                    end.await();
                    return null;
                });
            }
            boolean allAtWork = busy.await(60, TimeUnit.SECONDS);
            int largest = pool.getLargestPoolSize();
            end.countDown();

            assertThat(allAtWork).isTrue();
            assertThat(largest).isEqualTo(THREADS);
        }
    }
}
