package io.assent.coordinator.cluster.version;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.Layouts;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests raising the cluster version, which determines the data formats that nodes may write. Three nodes replicate one
 * group. Whenever a node appends the version to the group's log, the test checks that all nodes have already persisted
 * it.
 */
class VersionGateTest {

    private static final int MINIMUM = ClusterVersion.MINIMUM;

    /** The version that a future release adds. */
    private static final int NEXT = MINIMUM + 1;

    private final GroupState group = new GroupState(0);
    private final Node n1 = new Node("n1");
    private final Node n2 = new Node("n2");
    private final Node n3 = new Node("n3");
    private final List<Node> nodes = List.of(n1, n2, n3);
    private Node leader = n2;
    private int appends;

    VersionGateTest() {
        group.apply(new LogRecord.Version(MINIMUM), 1);
    }

    private final class Node {
        private final String id;
        private final InMemoryVersion stored = new InMemoryVersion();
        private VersionGate gate;
        private boolean down;
        private boolean earlierRelease;

        Node(String id) {
            this.id = id;
            restart();
        }

        void restart() {
            down = false;
            List<Log> hosted = List.of(log());
            gate = new VersionGate(Layouts.of(id, 3), () -> hosted, stored, VersionGateTest.this::call, NEXT);
        }

        private Log log() {
            return (Log) Proxy.newProxyInstance(
                    Log.class.getClassLoader(), new Class<?>[] {Log.class}, (proxy, method, arguments) -> {
                        Log.Leadership leadership = new Log.Leadership(1, leader.id, leader == this);
                        return switch (method.getName()) {
                            case "state" -> group;
                            case "leadership" -> leadership;
                            case "status" -> new Log.Status(leadership, true, true, List.of());
                            case "append" -> append((LogRecord.Version) ((List<?>) arguments[2]).getFirst());
                            default -> throw new UnsupportedOperationException(method.getName());
                        };
                    });
        }

        private Object append(LogRecord.Version record) {
            assertThat(this).isSameAs(leader);
            assertThat(persisted()).as("persisted before the record is logged").containsOnly(record.version());
            appends++;
            return group.apply(record, 1);
        }
    }

    private CompletableFuture<NodeVersion> call(ClusterLayout.Node target, int version) {
        Node node = nodes.get(Integer.parseInt(target.id().substring(1)) - 1);
        try {
            if (node.down) {
                throw new ConnectException("Connection refused");
            }
            return CompletableFuture.completedFuture(
                    node.earlierRelease ? new NodeVersion(node.id, MINIMUM, MINIMUM) : node.gate.persist(version));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Stream<Integer> persisted() {
        return nodes.stream().map(node -> node.stored.get());
    }

    private void advanceAll() throws IOException {
        for (int round = 0; round < 3; round++) {
            for (Node node : nodes) {
                if (!node.down && !node.earlierRelease) {
                    node.gate.advance();
                }
            }
        }
    }

    private void assertRaised() throws IOException {
        advanceAll();
        assertThat(group.version()).isEqualTo(NEXT);
        assertThat(appends).isOne();
    }

    private void assertUntouched() throws IOException {
        advanceAll();
        assertThat(persisted()).containsOnly(MINIMUM);
        assertThat(appends).isZero();
    }

    @Test
    void upgradedClusterKeepsItsVersionUntilAnOperatorRaisesIt() throws IOException {
        assertUntouched();

        assertThat(n1.gate.raise(NEXT)).isEmpty();

        assertRaised();
    }

    @Test
    void refusesToRaiseTheVersionIfANodeDoesNotRespond() throws IOException {
        n3.down = true;

        assertThat(n1.gate.raise(NEXT)).get().asString().contains("node n3 did not respond");

        assertUntouched();
    }

    @Test
    void refusesToRaiseTheVersionIfANodeRunsAnEarlierRelease() throws IOException {
        n3.earlierRelease = true;

        assertThat(n1.gate.raise(NEXT)).contains("node n3 supports only version " + MINIMUM);

        assertUntouched();
    }

    @Test
    void refusesToRaiseTheVersionIfANodesUrlLeadsToAnotherNode() throws IOException {
        VersionGate misconfigured = new VersionGate(
                Layouts.of("n1", 3),
                List::of,
                n1.stored,
                (node, version) -> CompletableFuture.completedFuture(new NodeVersion("n2", NEXT, MINIMUM)),
                NEXT);

        assertThat(misconfigured.raise(NEXT)).contains("the URL of node n3 leads to node n2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"killed", "rolled back", "disk full"})
    void versionIsAppendedToTheRaftLogOnlyAfterEveryNodeHasPersistedIt(String fault) throws IOException {
        assertThat(n1.gate.raise(NEXT)).isEmpty();
        n3.down = fault.equals("killed");
        n3.earlierRelease = fault.equals("rolled back");
        n3.stored.failWrites(fault.equals("disk full"));

        advanceAll();
        assertThat(persisted()).containsExactly(NEXT, NEXT, MINIMUM);
        assertThat(appends).isZero();

        n3.earlierRelease = false;
        n3.stored.failWrites(false);
        n3.restart();
        assertRaised();
    }

    @ParameterizedTest
    @CsvSource({"1,0,0", "0,1,0", "1,1,0", "1,0,1", "1,1,1"})
    void raisingTheVersionResumesAfterACrashIfAnyNodePersistedIt(int first, int second, int third) throws IOException {
        n1.stored.reset(MINIMUM + first);
        n2.stored.reset(MINIMUM + second);
        n3.stored.reset(MINIMUM + third);
        leader = n3;

        assertRaised();
    }

    @Test
    void nodePersistsAHigherVersionThatItFindsInAGroupsLog() throws IOException {
        group.apply(new LogRecord.Version(NEXT), 1);

        n3.gate.advance();

        assertThat(n3.stored.get()).isEqualTo(NEXT);
    }

    @Test
    void requestingTheCurrentVersionSucceedsWhileANodeIsDown() throws IOException {
        assertThat(n1.gate.raise(NEXT)).isEmpty();
        assertRaised();
        n3.down = true;

        assertThat(n1.gate.raise(NEXT)).isEmpty();
    }

    @Test
    void unsupportedVersionIsNeverPersisted() throws IOException {
        assertThat(n1.gate.raise(NEXT + 1)).get().asString().contains("node n1 supports only version " + NEXT);
        assertThat(n1.gate.persist(NEXT + 1).persisted()).isEqualTo(MINIMUM);

        assertUntouched();
    }
}
