package io.assent.benchmarks.bank;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.report.Report;
import io.assent.launcher.HttpServers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the bank transfer workload against a stub of a bank. */
class TransfersTest {

    private final FailedTransfers failures = new FailedTransfers();

    private void transfer(int count, boolean contended, HttpHandler handler) throws IOException {
        HttpServer bank = HttpServers.onFreePort();
        bank.createContext("/", handler);
        bank.start();
        URI url = URI.create("http://127.0.0.1:" + bank.getAddress().getPort());
        try (HttpCalls http = new HttpCalls(1)) {
            Transfers transfers = new Transfers(http, List.of(url, url), Transfers.JOINT, contended, failures);
            for (int i = 0; i < count; i++) {
                transfers.attempt(i);
            }
        } finally {
            bank.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 50, 50", "true, 1, 100"})
    void noAccountIsBothDebitedAndCreditedSoTransfersCannotDeadlock(boolean contended, int sources, int targets)
            throws IOException {
        Set<String> debited = ConcurrentHashMap.newKeySet();
        Set<String> credited = ConcurrentHashMap.newKeySet();

        transfer(100, contended, exchange -> {
            JsonNode body =
                    JsonMapper.shared().readTree(exchange.getRequestBody().readAllBytes());
            debited.add(body.at("/from/account").asString());
            credited.add(body.at("/to/account").asString());
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });

        assertThat(debited).hasSize(sources).doesNotContainAnyElementsOf(credited);
        assertThat(credited).hasSize(targets);
        assertThat(failures.describe()).isEmpty();
    }

    @Test
    void failedTransfersAreReportedWithTheirFirstCauseAndMarkTheLogsToBeKept() throws IOException {
        AtomicInteger requests = new AtomicInteger();
        transfer(2, false, exchange -> {
            byte[] body = ("cause " + requests.incrementAndGet()).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(500, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
        Report report = new Report(out, out);
        assertThat(report.needsLogs()).isFalse();

        failures.describe().forEach(report::failedRequests);

        assertThat(printed.toString(StandardCharsets.UTF_8))
                .contains("/joint/transfers failed with status 500 (2 in total). The first cause was `cause 1`.");
        assertThat(report.needsLogs()).isTrue();
    }
}
