package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Log;
import io.assent.protocol.SystemTest;
import io.assent.protocol.cluster.Placement;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.FileSystemUtils;

/** Tests restarts of replicas whose logs lag behind a change of the voters. A copy of an old log simulates a crash. */
@SystemTest
@Tag("E9")
class ReplicaChangeTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(90);

    @TempDir
    private Path directory;

    private LogCluster cluster;
    private List<ClusterNode> nodes;
    private final List<RaftNode> running = new ArrayList<>();

    @BeforeEach
    void runAloneOnce() {
        cluster = new LogCluster(directory, 2, 1, Map.of());
        nodes = cluster.peers().stream()
                .map(peer -> new ClusterNode(
                        peer.node(),
                        peer.node(),
                        "http://" + peer.address(),
                        peer.address(),
                        null,
                        ClusterNode.State.ACTIVE))
                .toList();
        RaftNode alone = start(1, Placement.initial(nodes.subList(0, 1), 1, 1));
        await().atMost(MAX_WAIT)
                .until(() ->
                        alone.voters(0).filter(ReplicaChange.Voters::stable).isPresent());
        stopAll();
    }

    @AfterEach
    void stopAll() {
        running.forEach(RaftNode::closeAbruptly);
        running.clear();
    }

    private Catalog adding(String node, String member) {
        GroupPlacement group = GroupPlacement.on(List.of(member)).withChange(new GroupPlacement.Change(1, node, true));
        return new Catalog(1, 1, 2, nodes, List.of(group), SlotTable.even(1), null);
    }

    private RaftNode start(int number, Catalog catalog) {
        ClusterNode self = nodes.get(number - 1);
        RaftNode node = cluster.create(
                        Topology.of(catalog, self.id(), self.raft(), cluster.dataDir(number), false, null))
                .raft();
        running.add(node);
        node.start();
        return node;
    }

    @Test
    void aReturningReplicaDiscardsALogInWhichItIsTheOnlyVoter() {
        GroupLog returning = (GroupLog) start(1, adding("n1", "n2")).hosted().getFirst();

        RaftServer.Division division = Objects.requireNonNull(returning.division());
        assertThat(division.getRaftConf().getCurrentPeers()).isEmpty();
        assertThat(division.getRaftLog().getNextIndex()).isZero();
        assertThat(division.getInfo().getCurrentTerm())
                .as("the term in its vote")
                .isPositive();
    }

    @Test
    void aReplicaThatIsStillBeingCopiedStartsNoElection() {
        Catalog catalog = adding("n2", "n1");
        add(catalog);
        // Ratis would activate n2, which its log lists. Its copy is incomplete, because PLACEMENT is not logged yet.
        RaftNode copy = start(2, catalog);
        RaftServer.Division division =
                Objects.requireNonNull(((GroupLog) copy.hosted().getFirst()).division());
        await().atMost(MAX_WAIT).until(() -> division.getInfo().isCandidate());

        assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().matches("n2@.*LeaderElection.*"));

        RaftNode first = start(1, catalog);
        await().atMost(MAX_WAIT).until(() -> first.voters(0).isPresent());
        Log log = first.hosted().getFirst();
        Recorder recorder = new Recorder();
        log.listen(recorder);
        LogCluster.eventually().until(() -> {
            // An election may discard the entry, or apply it in a later term, where it has no effect.
            Log.BatchId batch = LogCluster.nextBatch();
            long term = log.leadership().term();
            log.append(batch, term, List.of(new LogRecord.Placed(1, List.of("n1", "n2"))));
            return (LogCluster.awaitResult(recorder, batch) instanceof Recorder.Applied applied
                            && applied.term() == term)
                    || copy.voters(0).isPresent();
        });
        await().atMost(MAX_WAIT).until(() -> {
            var _ = log.handOver(any -> true);
            return copy.voters(0).isPresent();
        });
    }

    @Test
    void aLeaderUnderLoadStartsANewTermIfReplicationToANewReplicaStalls() {
        Catalog catalog = adding("n2", "n1");
        RaftNode first = start(1, catalog);
        GroupLog log = (GroupLog) first.hosted().getFirst();
        RaftServer.Division division = Objects.requireNonNull(log.division());
        await().atMost(MAX_WAIT).until(() -> {
            first.reconfigure(0, nodes.getLast(), true);
            return !ReplicaStatusReader.followers(division).isEmpty();
        });
        long term = log.leadership().term();

        restartSenders(division);
        await().atMost(MAX_WAIT).until(() -> {
            log.append(LogCluster.nextBatch(), term, List.of());
            return first.needsNewTerm(0) || log.leadership().term() != term;
        });

        start(2, catalog);
        await().atMost(MAX_WAIT).until(() -> {
            log.append(LogCluster.nextBatch(), log.leadership().term(), List.of());
            if (first.needsNewTerm(0)) {
                var _ = log.handOver(any -> true);
            }
            first.reconfigure(0, nodes.getLast(), true);
            return hasTwoVoters(first);
        });
        assertThat(log.leadership().term()).isGreaterThan(term);
    }

    /** Does what Ratis does after a sender has failed. */
    private static void restartSenders(RaftServer.Division division) {
        Object role = Objects.requireNonNull(ReflectionTestUtils.invokeMethod(division, "getRole"));
        LeaderState leader = Objects.requireNonNull(ReflectionTestUtils.invokeMethod(role, "getLeaderStateNonNull"));
        Stream<LogAppender> senders =
                Objects.requireNonNull(ReflectionTestUtils.invokeMethod(leader, "getLogAppenders"));
        senders.toList().forEach(leader::restart);
    }

    private static boolean hasTwoVoters(RaftNode leader) {
        return leader.voters(0)
                .filter(voters -> voters.stable() && voters.nodes().size() == 2)
                .isPresent();
    }

    /** Adds n2 to the voters, and stops both nodes. */
    private void add(Catalog catalog) {
        RaftNode first = start(1, catalog);
        start(2, catalog);
        await().atMost(MAX_WAIT).until(() -> {
            first.reconfigure(0, nodes.getLast(), true);
            return hasTwoVoters(first);
        });
        stopAll();
    }

    @Test
    void aNewReplicaVotesEvenIfItsLogLacksTheEntryThatAddedIt() throws IOException {
        Path early = directory.resolve("early");
        FileSystemUtils.copyRecursively(cluster.dataDir(1).resolve("raft"), early);
        Catalog catalog = adding("n2", "n1");
        add(catalog);
        FileSystemUtils.deleteRecursively(cluster.dataDir(2).resolve("raft"));
        FileSystemUtils.copyRecursively(early, cluster.dataDir(2).resolve("raft"));

        RaftNode lagging = start(2, catalog);
        RaftServer.Division division =
                Objects.requireNonNull(((GroupLog) lagging.hosted().getFirst()).division());
        await().atMost(MAX_WAIT).until(() -> division.getInfo().isCandidate());

        RaftNode restarted = start(1, catalog);
        await().atMost(MAX_WAIT).until(() -> {
            assertThat(lagging.isClosed(0))
                    .as("closed as a candidate that is not a voter")
                    .isFalse();
            return restarted
                            .voters(0)
                            .filter(voters -> voters.behind().isEmpty())
                            .isPresent()
                    || lagging.voters(0).isPresent();
        });
    }
}
