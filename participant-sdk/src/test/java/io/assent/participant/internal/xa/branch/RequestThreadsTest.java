package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a service with four request threads and more initiating requests than that. */
@SystemTest
class RequestThreadsTest {

    @Test
    void initiatorsLeaveAThreadForTheRequestsThatTheyWaitFor(@TempDir Path folder) throws Exception {
        AtomicInteger arrived = new AtomicInteger();
        CompletableFuture<String> answer = new CompletableFuture<>();
        try (FakeCoordinator coordinator = new FakeCoordinator(113);
                Bank bank = Bank.start(
                        coordinator,
                        folder,
                        "server.tomcat.threads.max=4",
                        "server.tomcat.threads.min-spare=1",
                        "assent.initiator.timeout=2m");
                ExecutorService callers = Executors.newCachedThreadPool()) {
            List<Future<Bank.Response>> orders = Stream.generate(() -> callers.submit(() -> bank.callPlain(() -> {
                        arrived.incrementAndGet();
                        return bank.work().distributed(() -> answer.get(1, TimeUnit.MINUTES));
                    })))
                    .limit(12)
                    .toList();
            await().atMost(Duration.ofMinutes(1)).until(() -> arrived.get() == orders.size());

            bank.callPlain(() -> answer.complete("done"));

            assertThat(orders)
                    .allSatisfy(order -> assertThat(order.get().status()).isEqualTo(200));
        }
    }
}
