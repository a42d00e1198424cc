package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;

/** Tests a node that has too many concurrent requests. Blocked tasks on Tomcat's executor simulate the load. */
@ApiTest
@SystemTest
class OverloadTest {

    private static final int PERMITS = (int) (Runtime.getRuntime().maxMemory() / (512 * 1024));

    private final FakeGroup group;
    private final Api api;
    private final FakeHeap heap;
    private final Executor server;
    private final MeterRegistry meters;

    OverloadTest(FakeGroup group, Api api, ApplicationContext context) {
        this.group = group;
        this.api = api;
        this.heap = context.getBean(FakeHeap.class);
        this.meters = context.getBean(MeterRegistry.class);
        TomcatWebServer tomcat = (TomcatWebServer) ((WebServerApplicationContext) context).getWebServer();
        server = tomcat.getTomcat().getConnector().getProtocolHandler().getExecutor();
    }

    /** A request of an earlier test releases its permit and records its metrics only after it has responded. */
    @BeforeEach
    void awaitIdleServer() {
        await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(() -> meters.get("assent.admission.requests").gauge().value() == 0);
    }

    @Test
    void overloadedNodeRejectsBeginButAcceptsCommit() {
        TransactionId id = group.issue();
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(id, Transaction.State.COMMITTED, Outcome.COMMITTED), true));
        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        try {
            for (int i = 0; i < PERMITS * 7 / 8; i++) {
                server.execute(unblock::join);
            }

            Api.Reply refused = api.post("/v1/transactions", "{}").expect(ProblemType.OVERLOADED);
            assertThat(refused.text("/detail")).contains("No transaction was started");
            assertThat(api.post("/v1/batch", "{'requests':[{'begin':{}}]}")
                            .response()
                            .body())
                    .contains(ProblemType.OVERLOADED.urn());
            assertThat(group.requests()).isEmpty();
            api.post("/v1/transactions/" + id + "/commit", "{}").expect(200);
            api.post("/v1/waits", WaitReports.report("bank-a")).expect(200);
        } finally {
            unblock.complete(true);
        }
        awaitRecovery();
    }

    @Test
    void rejectsABeginBeforeParsingItsBodyAndCountsItInTheHttpMetrics() {
        group.respondWith(LeaderResponse.Plain.OVERLOADED);
        long before = rejectedBegins();
        api.post("/v1/transactions", "{}").expect(ProblemType.OVERLOADED);
        await().atMost(Duration.ofMinutes(1)).until(() -> rejectedBegins() == before + 1);

        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        try {
            for (int i = 0; i < PERMITS * 7 / 8; i++) {
                server.execute(unblock::join);
            }
            api.post("/v1/transactions", "not JSON").expect(ProblemType.OVERLOADED);
            api.post("/v1/leases", "not JSON").expect(ProblemType.OVERLOADED);
        } finally {
            unblock.complete(true);
        }

        assertThat(rejectedBegins()).isEqualTo(before + 2);
        assertThat(rejectedBeginTimers()).hasSize(1);
        awaitRecovery();
    }

    @Test
    void servesHealthProbesButRejectsCommitsWhenAllPermitsAreTaken() {
        TransactionId id = group.issue();
        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        AtomicInteger running = new AtomicInteger();
        try {
            for (int i = 0; i < PERMITS; i++) {
                server.execute(() -> {
                    running.incrementAndGet();
                    unblock.join();
                });
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> running.get() == PERMITS);

            var commit = CompletableFuture.supplyAsync(
                    () -> api.post("/v1/transactions/" + id + "/commit", "{}"), Thread::startVirtualThread);
            api.get("/actuator/health/liveness").expect(200);

            assertThat(commit.join().expect(ProblemType.OVERLOADED).text("/detail"))
                    .contains("The request had no effect");
            assertThat(group.requests()).isEmpty();
        } finally {
            unblock.complete(true);
        }
        awaitRecovery();
    }

    @AfterEach
    void emptyTheHeap() {
        heap.fillTo(0);
        heap.setFree(Long.MAX_VALUE);
    }

    private String committedTransaction() {
        TransactionId id = group.issue();
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(id, Transaction.State.COMMITTED, Outcome.COMMITTED), true));
        return "/v1/transactions/" + id;
    }

    private String abortedTransaction() {
        TransactionId id = group.issue();
        group.respondWith(
                new LeaderResponse.Shown(FakeGroup.transaction(id, Transaction.State.ABORTED, Outcome.ABORTED), true));
        return "/v1/transactions/" + id;
    }

    private static String branch(int number) {
        return "{'participant':'p" + number + "','endpoint':'http://127.0.0.1:1/assent'}";
    }

    private static String commitOf(int branches) {
        return IntStream.range(0, branches)
                .mapToObj(OverloadTest::branch)
                .collect(Collectors.joining(",", "{'branches':[", "]}"));
    }

    @Test
    void aFillingHeapRejectsLargeCommitsThenEnlistmentsThenCommitsButNoAborts() {
        String transaction = committedTransaction();
        heap.fillTo(61);
        api.post(transaction + "/commit", commitOf(128)).expect(ProblemType.OVERLOADED);

        heap.fillTo(89);
        api.post(transaction + "/branches", branch(1)).expect(ProblemType.OVERLOADED);
        api.post("/v1/waits", WaitReports.report("bank-a")).expect(ProblemType.OVERLOADED);
        assertThat(group.requests()).isEmpty();
        api.post(transaction + "/commit", commitOf(2)).expect(200);

        heap.fillTo(92);
        api.post(transaction + "/commit", commitOf(2)).expect(ProblemType.OVERLOADED);
        api.post(transaction + "/commit", "{}").expect(ProblemType.OVERLOADED);
        api.post(abortedTransaction() + "/abort", commitOf(2)).expect(200);
    }

    @Test
    void doesNotDenyTheEffectOfASubmittedItemThatItHasNoRoomToForward() {
        String item = "{'transaction':'" + group.issue() + "','commit':{}}";
        group.respondWith(LeaderResponse.Plain.LEADER_CHANGED);
        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        try {
            // They exceed what a full heap guarantees to requests. The rest holds the batch, but few forwarded items.
            block(PERMITS / 8, unblock);
            heap.setFree(PERMITS / 7 * (128L << 10) + (4L << 20));

            String lines = api.post("/v1/batch", "{'requests':[" + (item + ",").repeat(255) + item + "]}")
                    .response()
                    .body();

            assertThat(lines).contains("no heap memory to forward").doesNotContain(ProblemType.OVERLOADED.urn());
        } finally {
            unblock.complete(true);
        }
    }

    private void block(int requests, CompletableFuture<Boolean> unblock) {
        AtomicInteger running = new AtomicInteger();
        for (int i = 0; i < requests; i++) {
            server.execute(() -> {
                running.incrementAndGet();
                unblock.join();
            });
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> running.get() == requests);
    }

    @Test
    void keepsTheLastPermitsForRequestsThatDoNotWaitForParticipants() {
        String transaction = abortedTransaction();
        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        try {
            block(PERMITS * 31 / 32, unblock);

            api.post(transaction + "/commit", "{}").expect(ProblemType.OVERLOADED);
            api.post(transaction + "/abort", "{}").expect(200);
        } finally {
            unblock.complete(true);
        }
        awaitRecovery();
    }

    @Test
    void rejectsALargeBodyForWhichTheHeapHasNoRoomAndReleasesTheMemoryOfEveryBody() {
        String commit = committedTransaction() + "/commit";
        String large = "{" + " ".repeat(1_000_000) + "}";
        heap.setFree(0);
        api.post(commit, large).expect(ProblemType.OVERLOADED);
        api.post(commit, "{}").expect(200);

        heap.setFree(40L << 20); // Room for one such body.
        for (int i = 0; i < 3; i++) {
            awaitIdleServer();
            api.post(commit, large).expect(200);
        }
    }

    @ParameterizedTest
    @CsvSource({"OVERLOADED, 429", "ACCEPTORS_UNKNOWN, 503"})
    void eachBatchItemThatTheLeaderRejectsIncrementsTheRejectionMetric(LeaderResponse.Plain answer, String status) {
        Counter rejections =
                meters.get("assent.batch.rejections").tag("status", status).counter();
        double before = rejections.count();
        group.respondWith(answer);

        String begins = "{'requests':[{'begin':{}},{'begin':{'timeout':'never'}},{'begin':{}}]}";
        assertThat(api.post("/v1/batch", begins).status()).isEqualTo(200);

        assertThat(rejections.count()).isEqualTo(before + 2);
    }

    private Collection<Timer> rejectedBeginTimers() {
        return meters.find("http.server.requests")
                .tags("uri", "/v1/transactions", "method", "POST", "status", "429")
                .timers();
    }

    private long rejectedBegins() {
        return rejectedBeginTimers().stream().mapToLong(Timer::count).sum();
    }

    private void awaitRecovery() {
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(group.issue(), Transaction.State.COMMITTED, Outcome.COMMITTED), true));
        await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(() -> api.post("/v1/transactions", "{}").status() == 201);
    }
}
