package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * One run of a scenario, on a counter of its own.
 *
 * <p>Every scenario ends with the same audit: the counter must equal the sum of the successful calls in committed
 * transactions, and a new transaction must be able to change it.
 */
final class Trial {

    /** Exceeds every wait of the kit, so that no deadline hides a missing recovery or aborts a slow transaction. */
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofMinutes(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration RETRY_DELAY = Duration.ofMillis(400);
    private static final String TWO_PHASE = "TWO_PHASE";

    private final Scenario scenario;
    private final ServiceUnderTest service;
    private final Duration timeout;
    private final Runnable restart;
    private final String counter;
    private final Transcript transcript = new Transcript();
    private final List<Transaction> transactions = new CopyOnWriteArrayList<>();
    private final AtomicLong begun = new AtomicLong();

    Trial(Scenario scenario, ServiceUnderTest service, Duration timeout, Runnable restart) {
        this.scenario = scenario;
        this.service = service;
        this.timeout = timeout;
        this.restart = restart;
        counter = scenario + "-" + UUID.randomUUID();
    }

    Result run() {
        transcript.add("the counter is " + counter);
        try {
            scenario.play(this);
            audit();
            return new Result(scenario, null, transcript.lines());
        } catch (Violation e) {
            Result result = new Result(scenario, e.getMessage(), transcript.lines());
            // Frees the service's connections for the remaining scenarios.
            for (Transaction transaction : transactions) {
                transaction.traffic().heal();
                transaction.abort();
            }
            return result;
        }
    }

    private void audit() {
        long expected = committedAmount();
        await(
                "The committed work is missing from the counter",
                () -> Optional.of(read()).filter(value -> value >= expected));
        expectCounter(expected);
        transcript.add("a new transaction checks that the counter is unlocked");
        Transaction probe =
                open(TWO_PHASE, Transaction::call, "The counter is still locked, or the service rejects calls,");
        // Only now have all earlier branches certainly ended.
        expectCounter(expected);
        probe.commit();
        probe.expectReply("COMMIT", "ACK");
        expectCounter(committedAmount());
    }

    private long committedAmount() {
        return transactions.stream().mapToLong(Transaction::committedAmount).sum();
    }

    Testbed testbed() {
        return service.testbed();
    }

    Transaction begin() {
        return begin(TRANSACTION_TIMEOUT);
    }

    Transaction begin(Duration transactionTimeout) {
        return begin(TWO_PHASE, transactionTimeout);
    }

    private Transaction begin(String protocol, Duration transactionTimeout) {
        String label = "T" + begun.incrementAndGet() + " ";
        Transaction transaction =
                new Transaction(this, new Traffic(line -> transcript.add(label + line)), protocol, transactionTimeout);
        transactions.add(transaction);
        return transaction;
    }

    /** Returns a new transaction with one successful call. */
    Transaction open() {
        return open(TWO_PHASE, Transaction::call);
    }

    /** Returns a new transaction in which the call has succeeded. A busy service may reject the first attempts. */
    Transaction open(String protocol, Function<Transaction, Response> call) {
        return open(protocol, call, "The service has accepted no call");
    }

    private Transaction open(String protocol, Function<Transaction, Response> call, String failure) {
        return await(failure, () -> {
            Transaction transaction = begin(protocol, TRANSACTION_TIMEOUT);
            Response response = call.apply(transaction);
            if (response.succeeded()) {
                return Optional.of(transaction);
            }
            if (!response.lost()
                    && response.status() < 500
                    && !Set.of(408, 409, 423, 429).contains(response.status())) {
                throw new Violation("The service rejected a valid call to POST /counters/{name}/add with status "
                        + response.status() + ".");
            }
            transaction.abort();
            Polling.pause(RETRY_DELAY);
            return Optional.empty();
        });
    }

    Response add(Map<String, String> headers, Object body) {
        return service.add(counter, headers, body, timeout);
    }

    private long read() {
        return await("The counter cannot be read", () -> {
            Response response = service.read(counter);
            transcript.add("read -> " + response);
            return Optional.of(response.json().path("value"))
                    .filter(JsonNode::isIntegralNumber)
                    .map(JsonNode::asLong);
        });
    }

    void expectCounter(long expected) {
        long value = read();
        if (value != expected) {
            throw new Violation("The counter is " + value + " instead of " + expected + ".");
        }
    }

    /** Waits for the restart that all scenarios of the stage share. */
    void restart() {
        restart.run();
        transcript.add("the service has been killed and started again");
    }

    void log(String line) {
        transcript.add(line);
    }

    /**
     * Repeats the query until it returns a value.
     *
     * @param failure the observation if the timeout expires, without a period
     */
    <T> T await(String failure, Supplier<Optional<T>> query) {
        long start = System.nanoTime();
        Optional<T> result = query.get();
        while (result.isEmpty()) {
            Optional<String> exit = service.exitReport();
            if (exit.isPresent()) {
                throw new Violation("The " + exit.get());
            }
            if (System.nanoTime() - start > timeout.toNanos()) {
                throw new Violation(failure + " after " + timeout.toSeconds() + " s.");
            }
            Polling.pause(POLL_INTERVAL);
            result = query.get();
        }
        return result.get();
    }
}
