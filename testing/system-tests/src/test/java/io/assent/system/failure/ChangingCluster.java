package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Host;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.state.ClusterVersion;
import io.assent.system.FailoverDrill;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/** Coordinator processes that join and leave, and the operator who changes them through the REST API. */
public final class ChangingCluster implements AutoCloseable {

    private static final JsonMapper JSON = JsonMapper.shared();
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** A change consists of many steps, each of which may wait for a restart. */
    private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(10);

    private final Function<String, Host> hosts;
    private final Path directory;
    private final List<String> program;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(10));
    private final List<Server> members = new CopyOnWriteArrayList<>();
    private final List<Server> created = new ArrayList<>();
    private final Map<String, Node> nodes = new HashMap<>();
    private final Map<String, String> keys = new LinkedHashMap<>();
    private final AtomicInteger requests = new AtomicInteger();
    private Runnable whileWaiting = () -> {};

    public ChangingCluster(Path directory, List<String> program) {
        this(directory, program, id -> Host.LOOPBACK);
    }

    ChangingCluster(Path directory, List<String> program, Function<String, Host> hosts) {
        this.hosts = hosts;
        this.directory = directory;
        this.program = program;
    }

    /** Returns a live view of the nodes that should be running. */
    public List<Server> members() {
        return Collections.unmodifiableList(members);
    }

    public Server member(String id) {
        return members.stream()
                .filter(node -> node.name().equals(id))
                .findFirst()
                .orElseThrow();
    }

    public Path dataOf(String id) {
        return directory.resolve(id);
    }

    /** Sets an action that runs repeatedly while the operator waits. */
    void whileWaiting(Runnable action) {
        whileWaiting = action;
    }

    // Processes

    private Node node(String id) {
        return nodes.computeIfAbsent(id, any -> new Node(id, hosts.apply(id).freeUrl()));
    }

    /** Gives a node another URL from its next definition on. */
    void changeUrl(String id) {
        nodes.put(id, new Node(id, hosts.apply(id).freeUrl(), node(id).raftPort()));
    }

    /** Returns the arguments that give a node its addresses. */
    List<String> addressesOf(String id) {
        return node(id).addresses();
    }

    /** Returns the arguments that list the first nodes of a cluster. */
    public List<String> listing(String... ids) {
        return Coordinators.listing(Stream.of(ids).map(this::node).toList());
    }

    /** Defines a node without starting it. An earlier process of the node is stopped. */
    public Server define(String id, List<String> nodeProgram, List<String> arguments) {
        List<Server> earlier =
                members.stream().filter(node -> node.name().equals(id)).toList();
        earlier.forEach(Server::close);
        List<String> all = node(id).arguments(directory, arguments);
        Server node = hosts.apply(id).server(id, node(id).url(), nodeProgram, all, directory);
        members.add(node);
        members.removeAll(earlier); // Last, so that a running load never sees an empty list.
        created.add(node);
        return node;
    }

    /** Starts a node of this build without waiting for it. */
    Server start(String id, List<String> arguments) {
        Server node = define(id, program, arguments);
        node.start();
        return node;
    }

    /** Starts a node that joins through a running one, without waiting for it. */
    Server startJoining(String id, String... arguments) {
        Server through = members.stream()
                .filter(node -> !node.name().equals(id))
                .toList()
                .getLast();
        List<String> all = new ArrayList<>(node(id).joining(through.url()));
        all.addAll(List.of(arguments));
        return start(id, all);
    }

    void kill(Server node) {
        members.remove(node);
        node.kill();
    }

    /** Runs the {@link FailoverDrill}, and restarts the killed node. */
    public void verifyFailover() {
        FailoverDrill.run(members).start();
        awaitReady();
    }

    void awaitReady() {
        await("every node is ready", () -> members.stream().allMatch(client::isReady));
    }

    private void await(String description, BooleanSupplier condition) {
        awaitPresent(description, () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }

    private <T> T awaitPresent(String description, Supplier<Optional<T>> query) {
        return Polling.untilPresent(description + " (logs in " + directory + ")", CHANGE_TIMEOUT, POLL_INTERVAL, () -> {
            whileWaiting.run();
            return query.get();
        });
    }

    // Requests

    /** Sends a request to the nodes in turn, until one responds with a status other than 503. */
    HttpResponse<String> send(String method, String path, String json, String... headers) {
        return awaitPresent(method + " " + path + " gets a response", () -> sendOnce(method, path, json, headers));
    }

    /** Sends a request to the next node, from any thread. Returns empty if the request should be retried. */
    public Optional<HttpResponse<String>> sendOnce(String method, String path, String json, String... headers) {
        List<Server> current = List.copyOf(members);
        URI node = current.get(requests.getAndIncrement() % current.size()).url();
        try {
            return Optional.of(PlainHttp.send(method, node + path, json, headers))
                    .filter(response -> response.statusCode() != 503);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Requests a change, and repeats the request while it is rejected because a node is restarting. */
    void request(String method, String path, String json) {
        HttpResponse<String> response = awaitPresent(
                method + " " + path + " is accepted",
                () -> Optional.of(send(method, path, json))
                        .filter(sent -> !sent.body().matches("(?s).*(not respond|has no leader|requires version).*")));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(202);
    }

    /** Asks one node to transfer the leadership of a group, without waiting for the result. */
    void requestLeader(int group, String id) {
        Thread.startVirtualThread(
                () -> sendOnce("POST", "/v1/cluster/groups/" + group + "/leader", "{\"node\":\"" + id + "\"}"));
    }

    void raiseVersion() {
        request("PATCH", "/v1/cluster", "{\"version\":" + ClusterVersion.LATEST + "}");
    }

    LayoutView resize(String field, int value) {
        request("PATCH", "/v1/cluster", JSON.writeValueAsString(Map.of(field, value)));
        return awaitSettled();
    }

    LayoutView join(String... ids) {
        Stream.of(ids).forEach(this::startJoining);
        awaitReady();
        return awaitSettled();
    }

    LayoutView drain(String... ids) {
        Stream.of(ids).forEach(id -> request("POST", "/v1/cluster/nodes/" + id + "/drain", ""));
        return awaitSettled();
    }

    /** Removes a drained node, and waits until it has stopped by itself. */
    void remove(String id) {
        Server node = member(id);
        await(id + " is ready", () -> client.isReady(node));
        members.remove(node);
        request("DELETE", "/v1/cluster/nodes/" + id, "");
        assertThat(node.awaitExit(Timeouts.CONDITION)).as(node::logTail).isTrue();
        assertThat(node.exitStatus()).as(node::logTail).isZero();
    }

    LayoutView awaitSettled() {
        return awaitPresent(
                "the change is complete",
                () -> Optional.of(JSON.readValue(
                                send("GET", "/v1/cluster/layout", "").body(), LayoutView.class))
                        .filter(LayoutView::settled));
    }

    /** Waits until the numbers of groups that the nodes lead differ by at most one. */
    void awaitEvenLeaders() {
        await("the leaders are spread evenly", () -> {
            ClusterView view = JSON.readValue(send("GET", "/v1/cluster", "").body(), ClusterView.class);
            LongSummaryStatistics led = members.stream()
                    .mapToLong(node -> view.groups().stream()
                            .filter(group -> node.name().equals(group.leader()))
                            .count())
                    .summaryStatistics();
            return led.getSum() == view.groups().size() && led.getMax() - led.getMin() <= 1;
        });
    }

    // Idempotency keys

    /** Begins and commits some transactions with new keys. */
    void addKeys(int count) {
        for (int i = 0; i < count; i++) {
            String key = "order-" + keys.size();
            String id = begin(key);
            keys.put(key, id);
            send("POST", "/v1/transactions/" + id + "/commit", "{\"branches\":[]}");
        }
    }

    private String begin(String key) {
        HttpResponse<String> response = send("POST", "/v1/transactions", "{}", Headers.IDEMPOTENCY_KEY, key);
        assertThat(response.statusCode()).as(response.body()).isIn(200, 201);
        return JSON.readTree(response.body()).path("id").asString();
    }

    /** Verifies that some keys, chosen in turn, still return their transactions. */
    void verifyKeys(int count) {
        List<String> all = List.copyOf(keys.keySet());
        int first = requests.get();
        IntStream.range(0, Math.min(count, all.size()))
                .mapToObj(i -> all.get((first + i) % all.size()))
                .forEach(key -> assertThat(begin(key)).as(key).isEqualTo(keys.get(key)));
    }

    void verifyKeys() {
        verifyKeys(keys.size());
    }

    @Override
    public void close() {
        created.forEach(Server::kill);
    }
}
