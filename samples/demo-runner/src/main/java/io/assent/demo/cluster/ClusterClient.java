package io.assent.demo.cluster;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.TransactionView;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** Queries coordinators and banks over HTTP. A server that does not respond yields an empty result. */
public final class ClusterClient {

    /** Allows for several servers starting at once on a busy machine. A server that exits is noticed immediately. */
    public static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);

    private static final Pattern BRANCHES = Pattern.compile("(?m)^assent_participant_branches\\{[^}]*} ([0-9.E+]+)$");
    private static final Pattern PENDING = Pattern.compile("(?m)^assent_branches_pending\\{[^}]*} ([0-9.E+]+)$");
    private static final Pattern LOOKUPS = Pattern.compile(
            "(?m)^http_server_requests_seconds_count\\{[^}]*status=\"200\",uri=\"/v1/outcomes/lookup\"[^}]*} ([0-9.E+]+)$");

    private final RestClient http;

    /** Creates a client with the given read timeout. */
    public ClusterClient(Duration timeout) {
        this.http = restClient(timeout).build();
    }

    /** Returns a builder for a plain HTTP client with the given read timeout. */
    public static RestClient.Builder restClient(Duration timeout) {
        JdkClientHttpRequestFactory requests = new JdkClientHttpRequestFactory(HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(Duration.ofSeconds(2))
                .build());
        requests.setReadTimeout(timeout);
        return RestClient.builder().requestFactory(requests);
    }

    /** Returns an HTTP client that propagates the current distributed transaction. */
    public static RestClient propagating(Duration timeout, List<URI> coordinators) {
        return restClient(timeout)
                .requestInterceptor(new PropagationInterceptor(coordinators, () -> true))
                .build();
    }

    public boolean isReady(Server server) {
        return get(server, "/actuator/health/readiness", String.class).isPresent();
    }

    /** Waits until the server's readiness probe succeeds, and fails with its log if it exits. */
    public void awaitReady(Server server) {
        server.awaitReady(STARTUP_TIMEOUT, () -> isReady(server));
    }

    /** Opens an account at a bank. Unlike the queries, this method throws if the request fails. */
    public void openAccount(Server bank, String account, BigDecimal balance) {
        http.put()
                .uri(bank.url() + "/accounts/" + account)
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("balance", balance))
                .retrieve()
                .toBodilessEntity();
    }

    /** Returns the sum of the banks' totals, which are read one after another. */
    public Optional<BigDecimal> plainTotal(List<Server> banks) {
        Optional<BigDecimal> sum = Optional.of(BigDecimal.ZERO);
        for (Server bank : banks) {
            sum = sum.flatMap(earlier -> get(bank, "/total", Total.class).map(own -> earlier.add(own.total())));
        }
        return sum;
    }

    /** Returns the total of all banks, as one of them reads it in a commit pause. */
    public Optional<BigDecimal> consistentTotal(Server reader, List<Server> banks) {
        return get(reader, consistentTotalPath(banks), Total.class).map(Total::total);
    }

    /** Returns the path and the query at which any bank serves the consistent total of these banks. */
    public static String consistentTotalPath(List<Server> banks) {
        return banks.stream()
                .map(bank -> bank.name() + "=" + bank.url())
                .collect(Collectors.joining("&", "/total/consistent?", ""));
    }

    private record Total(BigDecimal total) {}

    /** Returns the leader of the first group, as this coordinator sees it. */
    public Optional<String> leader(Server coordinator) {
        return firstGroup(coordinator).map(ClusterView.Group::leader);
    }

    /** Waits until a running coordinator names a running leader of the first group, and returns that leader. */
    public Server awaitLeader(List<Server> coordinators) {
        return Polling.untilPresent("a coordinator leads", Duration.ofMinutes(1), () -> {
            List<Server> alive = coordinators.stream().filter(Server::isAlive).toList();
            return alive.stream()
                    .flatMap(server -> leader(server).stream())
                    .flatMap(id -> alive.stream().filter(server -> server.name().equals(id)))
                    .findFirst();
        });
    }

    /** Returns the role that this coordinator reports for itself in the first group. */
    public Optional<String> role(Server coordinator) {
        return firstGroup(coordinator)
                .flatMap(group -> group.replicas().stream()
                        .filter(replica -> replica.node().equals(coordinator.name()))
                        .findFirst())
                .map(ClusterView.Replica::role);
    }

    /** Returns the transactions that have a prepared branch in the bank's database. */
    public List<String> prepared(Server bank) {
        return preparedIfReachable(bank).orElse(List.of());
    }

    /** Returns the transactions that have a prepared branch at any of the banks. */
    public Set<String> inDoubt(List<Server> banks) {
        return banks.stream().flatMap(bank -> prepared(bank).stream()).collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns whether the bank reports neither prepared nor active branches. Active branches count because one whose
     * caller has died may still be waiting for a lock, and prepare once it has it.
     */
    public boolean isSettled(Server bank) {
        return preparedIfReachable(bank).filter(List::isEmpty).isPresent() && sum(bank, BRANCHES) == 0;
    }

    private Optional<List<String>> preparedIfReachable(Server bank) {
        return get(bank, "/actuator/prepared", Prepared.class).map(Prepared::transactions);
    }

    private record Prepared(List<String> transactions) {}

    /** Returns the number of branches that have not yet acknowledged a commit to a leader among the coordinators. */
    public int unacknowledgedBranches(List<Server> coordinators) {
        return (int) coordinators.stream()
                .mapToDouble(coordinator -> sum(coordinator, PENDING))
                .sum();
    }

    private double sum(Server server, Pattern metric) {
        String metrics = get(server, "/actuator/prometheus", String.class).orElse("");
        return metric.matcher(metrics)
                .results()
                .mapToDouble(line -> Double.parseDouble(line.group(1)))
                .sum();
    }

    /**
     * Reads a transaction from one coordinator. The view has no outcome while the coordinator cannot determine it.
     *
     * @param consistency {@code local} or {@code linearizable}
     */
    public Optional<TransactionView> transaction(Server coordinator, String id, String consistency) {
        return get(coordinator, "/v1/transactions/" + id + "?consistency=" + consistency, TransactionView.class);
    }

    /** Returns the outcome of a transaction if any of the coordinators knows it. */
    public Optional<String> outcome(List<Server> coordinators, String id, String consistency) {
        return coordinators.stream()
                .flatMap(coordinator -> transaction(coordinator, id, consistency).stream())
                .map(TransactionView::outcome)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /**
     * Looks up the outcomes of a participant's branches at one coordinator. Under Paxos Commit, this makes the acceptors
     * decide any transaction that is still open.
     *
     * @return COMMITTED, ABORTED, PENDING or EXPIRED, by transaction ID
     */
    public Map<String, String> lookUp(Server coordinator, Collection<String> ids, String participant) {
        List<LookupRequest.@Nullable Item> items = new ArrayList<>();
        ids.forEach(id -> items.add(new LookupRequest.Item(id, participant)));
        return attempt(() -> http.post()
                        .uri(coordinator.url() + "/v1/outcomes/lookup")
                        .contentType(MediaType.APPLICATION_JSON)
                        .body(new LookupRequest(items))
                        .retrieve()
                        .body(LookupAnswer.class))
                .map(LookupAnswer::outcomes)
                .orElse(List.of())
                .stream()
                .collect(Collectors.toMap(
                        LookupAnswer.Item::transaction, LookupAnswer.Item::outcome, (one, same) -> same, TreeMap::new));
    }

    /** Returns the number of lookups that this coordinator has served since it started. */
    public int lookupCount(Server coordinator) {
        return (int) sum(coordinator, LOOKUPS);
    }

    private Optional<ClusterView.Group> firstGroup(Server coordinator) {
        return get(coordinator, "/v1/cluster", ClusterView.class)
                .flatMap(cluster -> cluster.groups().stream().findFirst());
    }

    /** Returns the body of a successful GET request. */
    public <T> Optional<T> get(Server server, String path, Class<T> type) {
        return attempt(() -> http.get().uri(server.url() + path).retrieve().body(type));
    }

    private static <T> Optional<T> attempt(Supplier<@Nullable T> request) {
        try {
            return Optional.ofNullable(request.get());
        } catch (RestClientException e) {
            return Optional.empty();
        }
    }
}
