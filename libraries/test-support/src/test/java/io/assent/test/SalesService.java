package io.assent.test;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.action.Actions;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** A running service without exception handlers for its callers. Its routes record a sale here and at a peer. */
final class SalesService implements AutoCloseable {

    private final ConfigurableApplicationContext context;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The points of an initiator at which a test can run code. */
    enum Phase {
        BEFORE_OWN_WORK,
        BEFORE_CALL,
        BEFORE_END
    }

    @EnableAutoConfiguration
    @Import({Sales.class, Initiators.class, Enveloped.class, RecordingPaymentHandler.class})
    static class Application {

        @Bean
        SecurityFilterChain noSecurity() {
            return new DefaultSecurityFilterChain(request -> true);
        }
    }

    @RestController
    static class Sales {

        private final JdbcClient jdbc;

        Sales(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        @Branch(outside = BranchOutside.LOCAL)
        @PostMapping("/branch")
        void sell(@RequestParam String item) {
            jdbc.sql("insert into sale values (?)").param(item).update();
        }

        @SagaStep("reserve")
        @PostMapping("/step")
        void reserve(@RequestParam String item) {
            jdbc.sql("insert into sale values (?)").param(item).update();
        }

        @Compensate("reserve")
        void release(String item) {
            jdbc.sql("delete from sale where item = ?").param(item).update();
        }
    }

    /** Reports every exception with status 200, as APIs with a response envelope do. */
    @RestController
    static class Enveloped {

        private final Sales sales;

        Enveloped(Sales sales) {
            this.sales = sales;
        }

        @PostMapping("/enveloped/branch")
        void sell(@RequestParam String item) {
            sales.sell(item);
        }

        @PostMapping("/enveloped/step")
        void reserve(@RequestParam String item) {
            sales.reserve(item);
        }

        @ExceptionHandler
        ResponseEntity<String> envelope(Exception failure) {
            return ResponseEntity.ok("Failed: " + failure);
        }
    }

    @RestController
    static class Initiators {

        private final Map<String, Runnable> scripts = new ConcurrentHashMap<>();
        private final Sales sales;
        private final RestClient rest;
        private final DistributedTransactionTemplate template;
        private final Actions actions;
        private final RecordingPaymentHandler payments;

        Initiators(
                Sales sales,
                RestClient.Builder rest,
                DistributedTransactionTemplate template,
                Actions actions,
                RecordingPaymentHandler payments) {
            this.sales = sales;
            this.rest = rest.build();
            this.template = template;
            this.actions = actions;
            this.payments = payments;
        }

        @DistributedTransactional
        @Transactional
        @PostMapping("/transaction")
        void transaction(@RequestParam String item, @RequestParam String peer) {
            sell(item, peer, () -> sales.sell(item));
        }

        @DistributedTransactional(idempotencyKey = "#item")
        @PostMapping("/keyed")
        void keyed(@RequestParam String item, @RequestParam String peer) {
            sell(item, peer, () -> sales.sell(item));
        }

        @DistributedTransactional
        @Transactional
        @PostMapping("/action")
        void action(@RequestParam String item, @RequestParam String peer) {
            sell(item, peer, () -> {
                Object _ = actions.run(payments, item);
                sales.sell(item);
            });
        }

        @PostMapping("/callable")
        Callable<String> callable(@RequestParam String item, @RequestParam String peer) {
            return () -> sellInTemplate(item, peer);
        }

        @PostMapping("/future")
        CompletableFuture<String> future(@RequestParam String item, @RequestParam String peer) {
            return CompletableFuture.supplyAsync(() -> sellInTemplate(item, peer), Thread::startVirtualThread);
        }

        @Saga(timeout = "${assent.initiator.timeout}")
        @PostMapping("/saga")
        void saga(@RequestParam String item, @RequestParam String peer) {
            sell(item, peer, () -> sales.reserve(item));
        }

        void runAt(Phase phase, String item, Runnable script) {
            scripts.put(phase + item, script);
        }

        private String sellInTemplate(String item, String peer) {
            template.executeWithoutResult(transaction -> sell(item, peer, () -> sales.sell(item)));
            return item;
        }

        private void sell(String item, String peer, Runnable ownWork) {
            pass(Phase.BEFORE_OWN_WORK, item);
            ownWork.run();
            pass(Phase.BEFORE_CALL, item);
            rest.post().uri(peer + "?item=" + item).retrieve().toBodilessEntity();
            pass(Phase.BEFORE_END, item);
        }

        private void pass(Phase phase, String item) {
            scripts.getOrDefault(phase + item, () -> {}).run();
        }
    }

    /** Starts the service with more beans. It has an in-memory database unless the arguments name another. */
    SalesService(String id, URI coordinator, List<Class<?>> beans, String... arguments) {
        context = new SpringApplicationBuilder(Application.class)
                .sources(beans.toArray(Class<?>[]::new))
                .properties(
                        "spring.config.name=none",
                        "spring.main.banner-mode=off",
                        "spring.sql.init.mode=always",
                        "spring.mvc.async.request-timeout=2m",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "assent.coordinators=" + coordinator,
                        "assent.initiator.timeout=60s",
                        "assent.initiator.lease-ids=false",
                        "assent.participant.drain=100ms",
                        "assent.participant.id=" + id)
                .run(arguments);
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    String url(String path) {
        return "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path;
    }

    CompletableFuture<HttpResponse<String>> post(String path, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url(path)))
                .timeout(Duration.ofMinutes(2))
                .POST(HttpRequest.BodyPublishers.noBody());
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the items whose sale has committed. */
    Set<String> items() {
        return bean(JdbcClient.class)
                .sql("select item from sale")
                .query(String.class)
                .set();
    }

    @Override
    public void close() {
        http.shutdownNow();
        context.close();
    }
}
