package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.api.ClusterView.Failover;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The last step of a test of a maintenance procedure: it kills a leader while a transaction of each protocol is in doubt,
 * and verifies that the survivors complete them. The survivors first lose their connections to each other, because an
 * open connection would hide a broken configuration.
 */
public final class FailoverDrill {

    private static final List<String> BRANCHES = List.of("drill-a", "drill-b");

    /** Sends a request with the credentials of an initiator. */
    @FunctionalInterface
    public interface Client {
        HttpResponse<String> send(String method, String url, String json) throws IOException;
    }

    private final Client client;
    private final YesVotingParticipant participant;

    private FailoverDrill(Client client, YesVotingParticipant participant) {
        this.client = client;
        this.participant = participant;
    }

    /** Runs the drill on coordinators that need no credentials, and returns the killed node. */
    public static Server run(List<Server> coordinators) {
        return run(coordinators, PlainHttp::send);
    }

    /** Runs the drill on the coordinators, which are named after their node IDs, and returns the killed node. */
    public static Server run(List<Server> coordinators, Client client) {
        try (YesVotingParticipant participant = new YesVotingParticipant("127.0.0.1", 0)) {
            return new FailoverDrill(client, participant)
                    .killLeaderOf(coordinators.stream().filter(Server::isAlive).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Server killLeaderOf(List<Server> nodes) {
        Server leader = awaitLeaderThatCanFailOver(nodes);
        List<Server> survivors = nodes.stream().filter(node -> node != leader).toList();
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
                () -> send("POST", node, path + "/commit", "{\"await\":\"DECISION\",\"branches\":" + branches + "}")
                        .map(response -> JsonMapper.shared().readTree(response.body()))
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
        return Polling.untilPresent(
                "the expected response to " + method + " " + path + " (see " + node.log() + ")",
                Timeouts.CONDITION,
                () -> send(method, node, path, json)
                        .filter(response -> response.statusCode() / 100 == 2)
                        .map(response -> JsonMapper.shared().readTree(response.body()))
                        .filter(condition));
    }

    private Optional<HttpResponse<String>> send(String method, Server node, String path, String json) {
        try {
            return Optional.of(client.send(method, node.url() + path, json));
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }
}
