package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView.Failover;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The last step of a test of a maintenance procedure: it kills a leader while a transaction of each protocol is in doubt,
 * and verifies that the survivors complete them. The survivors first lose their connections to each other, because an
 * open connection would hide a broken configuration.
 */
public final class FailoverDrill {

    private static final List<String> BRANCHES = List.of("drill-a", "drill-b");

    /** Sends a request with these headers. */
    @FunctionalInterface
    public interface Client {
        HttpResponse<String> send(String method, String url, String json, Map<String, String> headers)
                throws IOException;
    }

    /** Appears in the message of a timeout. */
    private record Response(int status, JsonNode body) {

        Response(HttpResponse<String> response) {
            this(response.statusCode(), JsonMapper.shared().readTree(response.body()));
        }
    }

    private final Client client;
    private final Map<String, String> credentials;
    private final YesVotingParticipant participant;

    private FailoverDrill(Client client, Map<String, String> credentials, YesVotingParticipant participant) {
        this.credentials = credentials;
        this.client = client;
        this.participant = participant;
    }

    /** Runs the drill on coordinators that need no credentials, and returns the killed node. */
    public static Server run(List<Server> coordinators) {
        return run(coordinators, FailoverDrill::sendPlain, Map.of());
    }

    /** Runs the drill on coordinators that share a secret, and returns the killed node. */
    public static Server run(List<Server> coordinators, String secret) {
        return run(coordinators, FailoverDrill::sendPlain, Map.of("Authorization", "Bearer " + secret));
    }

    /** Runs the drill on the coordinators, which are named after their node IDs, and returns the killed node. */
    public static Server run(List<Server> coordinators, Client client, Map<String, String> credentials) {
        try (YesVotingParticipant participant = new YesVotingParticipant("127.0.0.1", 0)) {
            return new FailoverDrill(client, credentials, participant)
                    .killLeaderOf(coordinators.stream().filter(Server::isAlive).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Server killLeaderOf(List<Server> nodes) {
        Server leader = awaitLeaderThatCanFailOver(nodes);
        List<Server> survivors = nodes.stream().filter(node -> node != leader).toList();
        usePaxosCommitInEveryGroup(leader);
        participant.ignoreCommits(true);
        List<String> inDoubt = commitUnderEveryProtocol(leader);

        TcpConnections.closeAmong(survivors);
        leader.kill();
        participant.ignoreCommits(false);

        awaitCompletion(survivors.getFirst(), inDoubt);
        awaitCompletion(survivors.getLast(), commitUnderEveryProtocol(survivors.getLast()));
        return leader;
    }

    private Server awaitLeaderThatCanFailOver(List<Server> nodes) {
        JsonNode cluster = await(
                "GET",
                nodes.getFirst(),
                "/v1/cluster",
                "",
                view -> view.path("groups")
                        .valueStream()
                        .allMatch(group ->
                                group.at("/failover/state").asString("").equals(Failover.POSSIBLE)));
        String leader = cluster.at("/groups/0/leader").asString();
        return nodes.stream()
                .filter(node -> node.name().equals(leader))
                .findFirst()
                .orElseThrow();
    }

    /** A group's first such transaction needs all replicas. The idempotency keys spread the requests over the groups. */
    private void usePaxosCommitInEveryGroup(Server node) {
        int groups = await("GET", node, "/v1/cluster", "", any -> true)
                .path("groups")
                .size();
        Set<Integer> used = new HashSet<>();
        Polling.until("every group has used PAXOS_COMMIT", Timeouts.CONDITION, () -> {
            Map<String, String> key =
                    Map.of(Headers.IDEMPOTENCY_KEY, UUID.randomUUID().toString());
            send("POST", node, "/v1/transactions", "{\"protocol\":\"PAXOS_COMMIT\"}", key)
                    .filter(response -> response.status() / 100 == 2)
                    .map(response ->
                            TransactionId.parse(response.body().path("id").asString()))
                    .ifPresent(id -> {
                        used.add(id.group());
                        await("POST", node, "/v1/transactions/" + id + "/abort", "{}", any -> true);
                    });
            return used.size() == groups;
        });
    }

    /** A node begins a transaction in a group that it leads, if there is one. */
    private List<String> commitUnderEveryProtocol(Server node) {
        return Stream.of(Protocol.values())
                .map(protocol -> Polling.untilPresent(
                        "a commit under " + protocol, Timeouts.CONDITION, () -> tryCommit(node, protocol)))
                .toList();
    }

    /** Returns the transaction's ID, or nothing if it has aborted, which an election in any group can cause. */
    private Optional<String> tryCommit(Server node, Protocol protocol) {
        String begin = "{\"protocol\":\"" + protocol + "\",\"timeout\":\"2m\"}";
        String id = await("POST", node, "/v1/transactions", begin, any -> true)
                .path("id")
                .asString();
        List<String> branches = BRANCHES.stream()
                .map(branch -> "{\"participant\":\"%s\",\"endpoint\":\"http://127.0.0.1:%d/\",\"protocols\":[\"%s\"]}"
                        .formatted(branch, participant.port(), protocol))
                .toList();
        String path = "/v1/transactions/" + id;
        JsonNode result = Polling.untilPresent(
                "the outcome of " + id,
                Timeouts.CONDITION,
                () -> send(
                                "POST",
                                node,
                                path + "/commit",
                                "{\"await\":\"DECISION\",\"branches\":" + branches + "}",
                                Map.of())
                        .map(Response::body)
                        .filter(body -> body.hasNonNull("outcome")));
        return Optional.of(id).filter(any -> result.path("outcome").asString().equals("COMMITTED"));
    }

    private void awaitCompletion(Server node, List<String> transactions) {
        for (String id : transactions) {
            await(
                    "GET",
                    node,
                    "/v1/transactions/" + id,
                    "",
                    view -> view.path("state").asString().equals("COMMITTED"));
            assertThat(BRANCHES).as("the branches of %s", id).allMatch(branch -> participant.hasCommitted(id, branch));
        }
    }

    /** Repeats a request until it succeeds with a body that meets the condition. */
    private JsonNode await(String method, Server node, String path, String json, Predicate<JsonNode> condition) {
        return Awaitility.await(method + " " + node.url() + path)
                .pollDelay(Duration.ZERO)
                .atMost(Timeouts.CONDITION)
                .until(
                        () -> send(method, node, path, json, Map.of()),
                        response -> response.filter(each -> each.status() / 100 == 2 && condition.test(each.body()))
                                .isPresent())
                .orElseThrow()
                .body();
    }

    private Optional<Response> send(String method, Server node, String path, String json, Map<String, String> headers) {
        Map<String, String> all = new HashMap<>(credentials);
        all.putAll(headers);
        try {
            return Optional.of(new Response(client.send(method, node.url() + path, json, all)));
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    private static HttpResponse<String> sendPlain(String method, String url, String json, Map<String, String> headers)
            throws IOException {
        String[] namesAndValues = headers.entrySet().stream()
                .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
                .toArray(String[]::new);
        return PlainHttp.send(method, url, json, namesAndValues);
    }
}
