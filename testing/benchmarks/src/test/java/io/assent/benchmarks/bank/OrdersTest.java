package io.assent.benchmarks.bank;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Tally;
import io.assent.launcher.HttpServers;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the workload of orders and its audit against a stub of both services. */
class OrdersTest {

    private final FailedTransfers failures = new FailedTransfers();
    private final HttpCalls http = new HttpCalls(1);
    private HttpServer services;
    private Orders orders;

    @BeforeEach
    void start() throws IOException {
        services = HttpServers.onFreePort();
        services.createContext(Orders.JOINT, exchange -> {
            JsonNode order =
                    JsonMapper.shared().readTree(exchange.getRequestBody().readAllBytes());
            exchange.sendResponseHeaders(order.path("customer").asInt() < 0 ? 422 : 200, -1);
            exchange.close();
        });
        services.start();
        URI url = URI.create("http://127.0.0.1:" + services.getAddress().getPort());
        orders = new Orders(http, List.of(url, url), failures);
    }

    @AfterEach
    void stop() throws IOException {
        http.close();
        services.stop(0);
    }

    @Test
    void oneOrderInAHundredIsRejectedAndIsNoFailure() {
        Tally tally = new Tally();
        for (int i = 0; i < 100; i++) {
            tally.add(orders.to(Orders.JOINT).attempt(0), 1);
        }

        assertThat(tally.committed()).isEqualTo(99);
        assertThat(tally.count(Attempt.ABORTED)).isOne();
        assertThat(failures.describe()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"50, 50, true", "50, 55, false", "55, 50, false", "45, 45, false"})
    void theAuditPassesOnlyIfBothServicesAgreeAndHaveEveryConfirmedLine(int ordered, int reserved, boolean passes) {
        services.createContext("/sales/totals", exchange -> respondWithTotal(exchange, ordered));
        services.createContext("/inventory/totals", exchange -> respondWithTotal(exchange, reserved));

        orders.to(Orders.JOINT).attempt(0);

        assertThat(orders.areComplete()).isEqualTo(passes);
    }

    @Test
    void theAuditFailsIfTheServicesDoNotReturnTheirTotals() {
        orders.to(Orders.JOINT).attempt(0);

        assertThat(orders.areComplete()).isFalse();
    }

    private static void respondWithTotal(HttpExchange exchange, int quantity) throws IOException {
        byte[] body = JsonMapper.shared().writeValueAsBytes(List.of(new Orders.Total(1, quantity)));
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
