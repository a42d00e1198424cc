package io.assent.demo.cluster;

import io.assent.launcher.Server;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.LastCall;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Protocol;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** Sends orders to the sample shop, and records the reported outcome of each. Thread-safe. */
public final class ShopClient {

    static final long OPENING_CENTS = 1_000_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final CheckoutCluster cluster;
    private final RestClient http;
    private final ClusterClient client = new ClusterClient(TIMEOUT);
    private final Map<String, Attempt.Result> results = new ConcurrentSkipListMap<>();
    private final Set<String> customers = new ConcurrentSkipListSet<>();

    /** The request body of an order. */
    private record Order(String id, String customer, String item, long accountCents, String card, long cardCents) {

        /** The order's ID is also the name of its card, which selects the provider's behavior. */
        Order(String id, String customer) {
            this(id, customer, "teapot", 500, id, 1499);
        }
    }

    private record Balance(long cents) {}

    public ShopClient(CheckoutCluster cluster) {
        this.cluster = cluster;
        this.http = ClusterClient.propagating(TIMEOUT, coordinatorUrls())
                .mutate()
                .baseUrl(cluster.shop().url())
                .build();
    }

    private List<URI> coordinatorUrls() {
        return cluster.coordinators().stream().map(Server::url).toList();
    }

    /** Opens a customer's account, and reads its balance so that the shop caches it. */
    public void openAccount(String customer) {
        http.put()
                .uri("/customers/{id}", customer)
                .body(new Balance(OPENING_CENTS))
                .retrieve()
                .toBodilessEntity();
        customers.add(customer);
        Optional<Long> _ = balance(customer);
    }

    /** Returns the balance in cents as the shop reports it from its cache, or empty if it does not respond. */
    public Optional<Long> balance(String customer) {
        return client.get(cluster.shop(), "/customers/" + customer, Balance.class)
                .map(Balance::cents);
    }

    /** Lets the shop initiate an order. */
    public Attempt.Result order(String id, String customer, Protocol protocol) {
        Attempt.Result result = Attempt.Result.COMMITTED;
        try {
            http.post()
                    .uri("/orders?protocol={protocol}", protocol)
                    .body(new Order(id, customer))
                    .retrieve()
                    .toBodilessEntity();
        } catch (RestClientException e) {
            boolean aborted =
                    e instanceof HttpClientErrorException || e instanceof HttpServerErrorException.ServiceUnavailable;
            result = aborted ? Attempt.Result.ABORTED : Attempt.Result.UNKNOWN;
        }
        results.put(id, result);
        return result;
    }

    /**
     * Initiates an order in this process. The shop votes with its response, and learns the outcome only after the given
     * step has run.
     *
     * @param commit whether to request the commit, or else the abort
     */
    public void orderInTwoPhases(String id, String customer, Runnable betweenThePhases, boolean commit) {
        results.put(id, Attempt.Result.UNKNOWN);
        ScriptedTransfers transactions = new ScriptedTransfers(
                new RestCoordinatorClient(coordinatorUrls(), null, Duration.ofSeconds(2), Duration.ofSeconds(20)),
                Protocol.TWO_PHASE);
        transactions.execute(List.of(transaction -> {
            http.post()
                    .uri("/orders")
                    .headers(LastCall::mark)
                    .body(new Order(id, customer))
                    .retrieve()
                    .toBodilessEntity();
            betweenThePhases.run();
            if (!commit) {
                Objects.requireNonNull(TransactionContext.current()).setRollbackOnly("The customer has withdrawn");
            }
        }));
        results.put(id, commit ? Attempt.Result.COMMITTED : Attempt.Result.ABORTED);
    }

    /** Returns the reported outcome of each order. */
    public Map<String, Attempt.Result> results() {
        return Collections.unmodifiableMap(results);
    }

    Set<String> customers() {
        return Collections.unmodifiableSet(customers);
    }
}
