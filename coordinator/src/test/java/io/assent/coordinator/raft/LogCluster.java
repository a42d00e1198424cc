package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.BatchId;
import io.assent.launcher.Ports;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.LogRecord;
import io.assent.transport.BearerToken;
import io.assent.transport.Tls;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** Runs a cluster of real Raft nodes in the test's JVM. The nodes are numbered from 1. */
final class LogCluster implements AutoCloseable {

    static final Duration MAX_WAIT = Duration.ofSeconds(90);

    private static final AtomicLong BATCHES = new AtomicLong();

    private final Path directory;
    private final List<Topology.Peer> peers;
    private final List<Topology.Group> groups;
    private final RaftNodeProperties properties;
    private final @Nullable Tls certificates;
    private final Map<Integer, Node> nodes = new HashMap<>();
    private final Map<Integer, LeaderPin> pins = new HashMap<>();
    private volatile List<BearerToken> secrets = List.of();

    /** A node, with the recorder of each group and the reasons for which the node tried to end its process. */
    record Node(RaftNode raft, List<Recorder> recorders, List<String> fatalErrors, MeterRegistry meters) {

        GroupLog log(int group) {
            return (GroupLog) raft.hosted().get(group);
        }

        Recorder recorder(int group) {
            return recorders.get(group);
        }
    }

    LogCluster(Path directory, int nodeCount, int groupCount, Map<String, String> settings) {
        this(directory, nodeCount, groupCount, settings, null);
    }

    LogCluster(
            Path directory, int nodeCount, int groupCount, Map<String, String> settings, @Nullable Tls certificates) {
        this.certificates = certificates;
        this.directory = directory;
        this.peers = IntStream.rangeClosed(1, nodeCount)
                .mapToObj(n -> new Topology.Peer("n" + n, "127.0.0.1:" + Ports.free()))
                .toList();
        List<String> all = peers.stream().map(Topology.Peer::node).toList();
        this.groups = IntStream.range(0, groupCount)
                .mapToObj(g -> new Topology.Group(g, all))
                .toList();
        this.properties = properties(settings);
    }

    /** Binds the given settings over defaults that need neither a large disk nor a fast machine. */
    static RaftNodeProperties properties(Map<String, String> settings) {
        Map<String, String> map =
                new HashMap<>(Map.of("assent.raft.space.low", "1MB", "assent.raft.space.ballast", "0"));
        map.put("assent.raft.append.timeout", "60s");
        // Ratis also makes a leader step down after a JVM pause of this length, even on a single node.
        map.put("assent.raft.election.step-down-wait", "10s");
        settings.forEach((key, value) -> map.put("assent.raft." + key, value));
        return new Binder(new MapConfigurationPropertySource(map))
                .bindOrCreate("assent.raft", RaftNodeProperties.class);
    }

    LogCluster withSecrets(String... values) {
        secrets = Stream.of(values).map(BearerToken::of).toList();
        return this;
    }

    LogCluster startAll() {
        for (int n = 1; n <= peers.size(); n++) {
            start(n);
        }
        return this;
    }

    Path dataDir(int n) {
        return directory.resolve("n" + n);
    }

    Node start(int n) {
        return start(n, dataDir(n));
    }

    Node start(int n, Path dataDir) {
        return start(n, create(n, dataDir));
    }

    /** Starts a node with settings of its own. */
    Node start(int n, Map<String, String> settings) {
        return start(n, create(TestTopology.of("n" + n, dataDir(n), peers, groups), properties(settings)));
    }

    Node start(int n, Node node) {
        node.raft().start();
        nodes.put(n, node);
        return node;
    }

    /**
     * Restarts a node and waits until it has caught up in every group. Until then it may win an election, because the
     * other nodes need time to reconnect.
     */
    Node restartAndCatchUp(int n) {
        Node node = start(n);
        for (Log log : node.raft().hosted()) {
            eventually().until(() -> log.status().caughtUp());
        }
        return node;
    }

    /** Creates a node without starting it or counting it as running. */
    Node create(int n, Path dataDir) {
        return create(TestTopology.of("n" + n, dataDir, peers, groups));
    }

    /** Creates a node with the given topology, without starting it. */
    Node create(Topology topology) {
        return create(topology, properties);
    }

    private Node create(Topology topology, RaftNodeProperties settings) {
        List<String> fatalErrors = new CopyOnWriteArrayList<>();
        MeterRegistry meters = new SimpleMeterRegistry();
        RaftNode raft = new RaftNode(
                topology,
                settings,
                (reason, cause) -> fatalErrors.add(reason),
                meters,
                new PeerCredentials(certificates, () -> secrets));
        List<Recorder> recorders = new ArrayList<>();
        for (Log log : raft.hosted()) {
            Recorder recorder = new Recorder();
            log.listen(recorder);
            recorders.add(recorder);
        }
        return new Node(raft, recorders, fatalErrors, meters);
    }

    List<Topology.Peer> peers() {
        return peers;
    }

    List<Topology.Group> groups() {
        return groups;
    }

    /** Stops a node as on SIGTERM. */
    void stop(int n) {
        remove(n).raft().close();
    }

    /** Stops a node without a leadership transfer, as in a crash. */
    Node kill(int n) {
        Node node = remove(n);
        node.raft().closeAbruptly();
        return node;
    }

    private Node remove(int n) {
        List<LeaderPin> led =
                pins.values().stream().filter(pin -> pin.node() == n).toList();
        led.forEach(LeaderPin::release);
        pins.values().removeAll(led);
        return nodes.remove(n);
    }

    Node node(int n) {
        return nodes.get(n);
    }

    List<Node> running() {
        return List.copyOf(nodes.values());
    }

    /** Waits until a group has a ready leader, and returns the number of its node. */
    int awaitLeader(int group) {
        return eventually().until(() -> leader(group), n -> n > 0);
    }

    private int leader(int group) {
        return nodes.entrySet().stream()
                .filter(entry -> entry.getValue().log(group).leadership().ready())
                .mapToInt(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    /**
     * Waits for a group's leader and returns its number. The running nodes keep that leader and its term until its node
     * stops or {@link #unpinLeaders} is called. All of them must be members of the group.
     */
    int pinLeader(int group) {
        if (!pins.containsKey(group)) {
            Optional<LeaderPin> pin = eventually().until(() -> tryPin(group), Optional::isPresent);
            pins.put(group, pin.orElseThrow());
        }
        return pins.get(group).node();
    }

    private Optional<LeaderPin> tryPin(int group) {
        int leader = awaitLeader(group);
        List<GroupLog> followers = nodes.keySet().stream()
                .filter(n -> n != leader)
                .map(n -> node(n).log(group))
                .toList();
        return LeaderPin.tryPin(leader, node(leader).log(group), followers);
    }

    void unpinLeaders() {
        pins.values().forEach(LeaderPin::release);
        pins.clear();
    }

    /** Starts a wait that ends soon after its condition holds, and allows for a slow machine. */
    static ConditionFactory eventually() {
        return await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .atMost(MAX_WAIT);
    }

    static BatchId nextBatch() {
        return new BatchId(BATCHES.incrementAndGet());
    }

    /** Appends a batch on the given node and waits for its result. */
    static Recorder.Event append(Node node, int group, LogRecord... records) {
        BatchId id = nextBatch();
        node.log(group).append(id, node.log(group).leadership().term(), List.of(records));
        return awaitResult(node.recorder(group), id);
    }

    static Recorder.Event awaitResult(Recorder recorder, BatchId id) {
        return recorder.first(id)
                .orTimeout(MAX_WAIT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    /** Appends a batch on the current leader, and retries until the batch is applied. */
    Recorder.Applied commit(int group, LogRecord... records) {
        return (Recorder.Applied) eventually()
                .until(() -> append(nodes.get(awaitLeader(group)), group, records), Recorder.Applied.class::isInstance);
    }

    /** Waits until every running node has applied up to this index, and its state is the same everywhere. */
    void awaitSameState(int group, long index) {
        for (Node node : running()) {
            eventually().until(() -> node.log(group).appliedIndex() >= index);
        }
        // An election advances the term of each replica at a different moment.
        eventually().untilAsserted(() -> {
            byte[] first = bytes(running().getFirst(), group);
            for (Node node : running()) {
                assertThat(bytes(node, group)).isEqualTo(first);
            }
        });
    }

    /** Serializes the state of an idle group. */
    static byte[] bytes(Node node, int group) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            GroupStateCodec.write(node.log(group).state(), new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    @Override
    public void close() {
        List<Node> left = running();
        nodes.clear();
        left.parallelStream().forEach(node -> node.raft().closeAbruptly());
        assertThat(left).allSatisfy(node -> assertThat(node.fatalErrors()).isEmpty());
    }
}
