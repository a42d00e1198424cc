package io.assent.system.compatibility;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.failure.ChangingCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/**
 * Coordinator processes with one group, each of which can be restarted with another release. The nodes are numbered
 * from 0. They take snapshots and purge their logs every few dozen entries.
 */
final class UpgradeCluster implements AutoCloseable {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final String GROUP = "raft/61737365-6e74-0000-0000-000000000000";
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?([0-9]+).*");

    private final ChangingCluster nodes;
    private final List<String> ids;
    private final ClusterClient client = new ClusterClient(REQUEST_TIMEOUT);
    private final RestClient http = ClusterClient.restClient(REQUEST_TIMEOUT)
            .defaultStatusHandler(status -> true, (request, response) -> {})
            .build();
    private final List<String> properties = new ArrayList<>(List.of(
            "--assent.raft.snapshot.threshold=20",
            "--assent.raft.segment.size=4KB",
            "--assent.raft.segment.preallocated=4KB",
            "--assent.raft.space.ballast=0B"));

    /** The length of each node's log file when its most recent process started. */
    private final Map<Integer, Integer> logOffsets = new HashMap<>();

    UpgradeCluster(Path directory, int size) {
        nodes = new ChangingCluster(directory, TestJars.coordinator().program());
        ids = IntStream.range(0, size).mapToObj(node -> "n" + node).toList();
        properties.addAll(nodes.listing(ids.toArray(String[]::new)));
    }

    ChangingCluster nodes() {
        return nodes;
    }

    Path dataOf(int node) {
        return nodes.dataOf(ids.get(node));
    }

    /** Starts a node without waiting for it. If the node is running, it is stopped gracefully first. */
    Server launch(int node, List<String> program, String... arguments) {
        Server server = nodes.define(ids.get(node), program, properties);
        logOffsets.put(node, Math.toIntExact(server.log().toFile().length()));
        server.start(arguments);
        return server;
    }

    void startAll(List<String> program) {
        IntStream.range(0, ids.size()).forEach(node -> launch(node, program));
        nodes.members().forEach(client::awaitReady);
    }

    /** Starts or restarts a node with the given program, and waits until it is ready. */
    void start(int node, List<String> program, String... arguments) {
        client.awaitReady(launch(node, program, arguments));
    }

    /** Returns the node's most recent process. */
    Server process(int node) {
        return nodes.member(ids.get(node));
    }

    /** Returns the output of the node's most recent process, without that of earlier ones. */
    String log(int node) {
        try {
            byte[] log = Files.readAllBytes(process(node).log());
            int offset = logOffsets.get(node);
            return new String(log, offset, log.length - offset, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void awaitLog(int node, String text) {
        process(node).awaitReady(Timeouts.CONDITION, () -> log(node).contains(text));
    }

    /** Returns the leader according to the given node. */
    int leader(int witness) {
        String leader = Polling.untilPresent("a leader", Timeouts.CONDITION, () -> client.leader(process(witness)));
        return Integer.parseInt(leader.substring(1));
    }

    /** Transfers leadership to a node. */
    void lead(int node) {
        Polling.until("n" + node + " leads", Timeouts.CONDITION, () -> {
            int leader = leader(node);
            if (leader != node) {
                http.post()
                        .uri(process(leader).url() + "/v1/cluster/groups/0/leader")
                        .contentType(MediaType.APPLICATION_JSON)
                        .body(Map.of("node", "n" + node))
                        .retrieve()
                        .toBodilessEntity();
            }
            return leader == node;
        });
    }

    JsonNode status(int node) {
        return http.get().uri(process(node).url() + "/v1/cluster").retrieve().requiredBody(JsonNode.class);
    }

    void awaitVersion(int node, int version) {
        Polling.until(
                "n" + node + " shows version " + version,
                Timeouts.CONDITION,
                () -> status(node).path("version").asInt(-1) == version);
    }

    /** Returns the first index of the node's newest log segment. */
    long newestSegment(int node) {
        return indexes(node, "current", SEGMENT).max().orElseThrow();
    }

    /** Waits until the node has purged the log segment that starts at the given index. */
    void awaitPurge(int node, long segment) {
        Polling.until(
                "n" + node + " purges the segment at " + segment,
                Timeouts.CONDITION,
                () -> indexes(node, "current", SEGMENT).allMatch(index -> index > segment));
    }

    /** Returns the log indexes in the names of the files in one of the group's directories. */
    private LongStream indexes(int node, String subdirectory, Pattern name) {
        try (Stream<Path> files = Files.list(dataOf(node).resolve(GROUP).resolve(subdirectory))) {
            return LongStream.of(files.map(file -> name.matcher(String.valueOf(file.getFileName())))
                    .filter(Matcher::matches)
                    .mapToLong(matcher -> Long.parseLong(matcher.group(1)))
                    .toArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        nodes.close();
    }
}
