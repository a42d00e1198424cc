package io.assent.system.failure;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.springframework.http.MediaType;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Simulates customers who request transfers at a steady rate until this object is closed. Most transfers go from one
 * bank to the other, and some stay within a bank. Records every result, with the full response to explain a failure.
 */
final class SteadyTransfers implements AutoCloseable {

    private static final int CUSTOMERS = 8;
    private static final Duration MEAN_PAUSE = Duration.ofMillis(400);
    private static final int TRANSFERS_PER_INTERNAL_TRANSFER = 4;
    private static final int MAX_CENTS = 500;

    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(45)).build();
    private final JsonMapper json = JsonMapper.builder().build();
    private final List<Server> banks;
    private final Queue<TransferResult> results = new ConcurrentLinkedQueue<>();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final ExecutorService customers = Executors.newFixedThreadPool(CUSTOMERS);

    /**
     * The result of one transfer, as the customer saw it.
     *
     * @param responseText the status and the full body of the response
     */
    record TransferResult(Attempt attempt, String responseText) {

        boolean isCommitted() {
            return attempt.result() == Attempt.Result.COMMITTED;
        }

        /** Returns whether the response is a problem with a detail message. */
        boolean hasProblemDetail() {
            return responseText.contains("\"detail\":\"");
        }
    }

    /** Starts the transfers immediately. */
    SteadyTransfers(List<Server> banks) {
        this.banks = banks;
        for (int customer = 0; customer < CUSTOMERS; customer++) {
            Random random = new Random(customer);
            customers.execute(() -> runCustomer(random));
        }
    }

    private void runCustomer(Random random) {
        try {
            while (!stopped.await(random.nextLong(2 * MEAN_PAUSE.toMillis()), TimeUnit.MILLISECONDS)) {
                results.add(transfer(random));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private TransferResult transfer(Random random) {
        int from = random.nextInt(banks.size());
        int to = random.nextInt(TRANSFERS_PER_INTERNAL_TRANSFER) == 0 ? from : 1 - from;
        int account = random.nextInt(TransferLoad.ACCOUNTS);
        Map<String, Object> transfer = Map.of(
                "from", accountReference(from, account),
                "to",
                        accountReference(
                                to, (account + 1 + random.nextInt(TransferLoad.ACCOUNTS - 1)) % TransferLoad.ACCOUNTS),
                "amount", BigDecimal.valueOf(1 + random.nextInt(MAX_CENTS), 2));
        try {
            return http.post()
                    .uri(banks.get(random.nextInt(banks.size())).url() + "/transfers")
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(transfer)
                    .exchangeForRequiredValue((request, response) -> read(response));
        } catch (RestClientException e) {
            return new TransferResult(new Attempt(null, Attempt.Result.UNKNOWN), e.toString());
        }
    }

    private Map<String, String> accountReference(int bank, int account) {
        return Map.of("bank", banks.get(bank).url().toString(), "account", TransferLoad.account(account));
    }

    private TransferResult read(ClientHttpResponse response) throws IOException {
        String text = new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8);
        String responseText = response.getStatusCode() + " " + text;
        try {
            return new TransferResult(
                    json.readValue(text, Attempt.Response.class).toAttempt(), responseText);
        } catch (JacksonException e) {
            return new TransferResult(new Attempt(null, Attempt.Result.UNKNOWN), responseText);
        }
    }

    /** Returns the results so far. */
    List<TransferResult> results() {
        return List.copyOf(results);
    }

    /** Waits until the given number of additional transfers have committed. */
    void awaitCommitted(int more) {
        long before = committed();
        Polling.until(more + " more transfers commit", Timeouts.CONDITION, () -> committed() >= before + more);
    }

    private long committed() {
        return results.stream().filter(TransferResult::isCommitted).count();
    }

    /** Stops sending requests and waits for the outstanding responses. */
    @Override
    public void close() {
        stopped.countDown();
        customers.close();
    }
}
