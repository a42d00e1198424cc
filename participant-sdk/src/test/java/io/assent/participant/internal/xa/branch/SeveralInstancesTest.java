package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.Gateway;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** Tests two instances of a service that share a PostgreSQL database behind a round-robin load balancer (rule P9). */
@Tag("P9")
@FullTierTest
class SeveralInstancesTest {

    @TempDir
    private Path folder;

    private final FakeCoordinator coordinator = new FakeCoordinator(112);
    private final TransactionId transaction = coordinator.transaction();
    private String database;
    private Bank first;
    private Bank second;

    @BeforeEach
    void start() {
        database = DatabaseServer.postgres().newDatabase();
        first = instance("100ms");
        second = instance("100ms");
        coordinator.stubBegin(transaction);
        coordinator.stubCommit(transaction);
    }

    private Bank instance(String drain) {
        return Bank.start(
                coordinator,
                folder,
                "assent.participant.drain=" + drain,
                "spring.datasource.url=" + database,
                "spring.datasource.username=" + DatabaseServer.USER,
                "spring.datasource.password=" + DatabaseServer.PASSWORD);
    }

    @AfterEach
    void stop() {
        first.close();
        second.close();
        coordinator.close();
    }

    @Test
    void callsOfOneTransactionReachTheInstanceThatHoldsItsBranch() throws Exception {
        try (Gateway balancer = new Gateway(first.url(), second.url());
                Bank initiator = Bank.start(coordinator, folder, "assent.participant.id=")) {
            RestClient rest = initiator.bean(RestClient.Builder.class).build();
            initiator.work().distributed(() -> {
                for (String account : List.of("a", "b", "c")) {
                    rest.post()
                            .uri(balancer.url() + "/accounts/" + account)
                            .retrieve()
                            .toBodilessEntity();
                }
                return null;
            });
        }
        JsonNode branches = coordinator.commitRequest(transaction).get("branches");
        assertThat(branches.size()).isEqualTo(1);
        assertThat(branches.get(0).get("endpoint").asString()).isEqualTo(first.endpoint());
        assertThat(branches.get(0).get("calls").asInt()).isEqualTo(3);
    }

    @Test
    void instanceCommitsABranchThatAnotherInstancePrepared() throws Exception {
        Member member = first.call(
                        transaction,
                        () -> first.work().branch(() -> first.accounts().insert("a")))
                .member();
        coordinator.send(first.endpoint(), prepare(transaction, member));

        assertThat(coordinator
                        .send(second.endpoint(), commit(transaction, member))
                        .orElseThrow()
                        .type())
                .isEqualTo("ACK");
        assertThat(first.accounts().exists("a")).isTrue();
    }

    @Test
    void callsThroughOtherServicesReachTheInstanceThatHoldsTheBranch() throws Exception {
        try (Gateway balancer = new Gateway(first.url(), second.url());
                Bank other = Bank.start(coordinator, folder, "assent.participant.id=");
                Gateway left = new Gateway(other.url());
                Gateway right = new Gateway(other.url())) {
            other.bean(BankApplication.Calls.class)
                    .put("open", () -> post(other, balancer.url() + "/accounts/" + UUID.randomUUID()));

            other.work()
                    .distributed(() -> List.of(
                            post(other, left.url() + "/calls/open"),
                            post(other, right.url() + "/calls/open"),
                            post(other, second.url() + "/accounts/c")));
        }
        assertOneBranch(3);
    }

    @Test
    void workBeforeTheBranchMethodRunsOnceIfACallIsRedirected() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        for (Bank instance : List.of(first, second)) {
            instance.bean(BankApplication.Calls.class).put("count", () -> {
                int run = runs.incrementAndGet();
                return instance.work().branch(() -> instance.accounts().insert("run-" + run));
            });
        }
        try (Gateway balancer = new Gateway(first.url(), second.url());
                Bank initiator = Bank.start(coordinator, folder, "assent.participant.id=")) {
            initiator
                    .work()
                    .distributed(() -> List.of(
                            post(initiator, balancer.url() + "/calls/count"),
                            post(initiator, balancer.url() + "/calls/count")));
        }
        assertThat(runs).hasValue(2);
    }

    @Test
    void concurrentCallsFindTheInstanceThatHoldsTheBranch() throws Exception {
        try (Gateway balancer = new Gateway(first.url(), second.url());
                Bank initiator = Bank.start(coordinator, folder, "assent.participant.id=");
                ExecutorService threads = Executors.newFixedThreadPool(2)) {
            initiator.work().distributed(() -> {
                TransactionContext context = TransactionContext.current();
                Callable<Object> call = () -> {
                    TransactionContext.Scope bound = context.bind();
                    try (bound) {
                        return post(initiator, balancer.url() + "/accounts/" + UUID.randomUUID());
                    }
                };
                return threads.invokeAll(List.of(call, call));
            });
        }
        assertOneBranch(2);
    }

    @Test
    void instanceThatShutsDownFinishesItsAcceptedCallAndPassesNewOnesOn() throws Exception {
        TransactionId earlier = coordinator.transaction();
        CompletableFuture<Object> accepted = new CompletableFuture<>();
        CompletableFuture<Object> proceed = new CompletableFuture<>();
        try (Bank leaving = instance("2m");
                Gateway balancer = new Gateway(leaving.url(), second.url());
                Bank initiator = Bank.start(coordinator, folder, "assent.participant.id=")) {
            var slow = CompletableFuture.supplyAsync(
                    () -> leaving.call(earlier, () -> {
                        accepted.complete(true);
                        proceed.get(2, TimeUnit.MINUTES);
                        return leaving.work().branch(() -> leaving.accounts().insert("slow"));
                    }),
                    Thread::startVirtualThread);
            accepted.get(1, TimeUnit.MINUTES);
            var drained = CompletableFuture.runAsync(
                    leaving.bean(ParticipantEngine.class).drain()::stop, Thread::startVirtualThread);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> leaving.call(coordinator.transaction(), () -> "probe", "Assent-Resend", "?1")
                                    .status()
                            == 503);

            initiator.work().distributed(() -> post(initiator, balancer.url() + "/accounts/new"));
            proceed.complete(true);
            Member member = slow.join().member();

            assertThat(drained).isNotDone();
            coordinator.send(leaving.endpoint(), prepare(earlier, member));
            coordinator.send(leaving.endpoint(), commit(earlier, member));
            drained.join();
        }
        assertOneBranch(1);
        assertThat(first.accounts().exists("slow")).isTrue();
    }

    @Test
    void instanceThatShutsDownStillInitiatesTransactions() throws Exception {
        first.bean(ParticipantEngine.class).drain().stop();

        first.work()
                .distributed(() -> first.work().required(() -> first.accounts().insert("own")));

        assertOneBranch(1);
    }

    private static int post(Bank caller, String url) {
        return caller.bean(RestClient.Builder.class)
                .build()
                .post()
                .uri(url)
                .retrieve()
                .toBodilessEntity()
                .getStatusCode()
                .value();
    }

    private void assertOneBranch(int calls) {
        JsonNode branches = coordinator.commitRequest(transaction).get("branches");
        assertThat(branches.size()).isEqualTo(1);
        assertThat(branches.get(0).get("calls").asInt()).isEqualTo(calls);
    }
}
