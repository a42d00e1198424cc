package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.MAX_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.node.FileDamage;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.node.Watermark;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.FileSystemUtils;

/**
 * Tests how replicas behave while a Raft log entry is appended but not yet committed, and other behavior of Ratis that
 * Assent depends on.
 *
 * <p>The election timeouts are so long that only the tests start elections. A test delays a commit by holding a lock
 * that the leader's log writer needs. The writer then stalls as on a slow disk, while the leader still replicates.
 */
@SystemTest
class UncommittedEntriesTest {

    private static final Map<String, String> NO_TIMEOUTS = Map.of(
            "election.timeout-min", "10m",
            "election.timeout-max", "11m",
            "election.step-down-wait", "1h",
            "staging-timeout", "1h",
            "transfer-timeout", "1m");

    @TempDir
    private Path directory;

    private final List<RaftServer.Division> candidates = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService heartbeats = Executors.newSingleThreadScheduledExecutor();
    private LogCluster cluster;

    private void start(Map<String, String> overrides) throws IOException {
        Map<String, String> settings = new HashMap<>(NO_TIMEOUTS);
        settings.putAll(overrides);
        cluster = new LogCluster(directory, 3, 1, settings).startAll();
        var _ = heartbeats.scheduleWithFixedDelay(this::sendHeartbeats, 0, 20, TimeUnit.MILLISECONDS);
        elect(1);
        long founded = cluster.commit(0, Records.founded()).index();
        until(() -> cluster.running().stream().allMatch(node -> node.log(0).appliedIndex() == founded));
    }

    @AfterEach
    void close() {
        heartbeats.close();
        cluster.close();
    }

    @Test
    void aMembershipChangeIsReportedAsInProgressUntilItIsCommitted() throws IOException {
        start(Map.of());
        synchronized (log(1).logObserver()) {
            var _ = changeMembers(peers(1, 2));
            assertThat(division(1).getRaftConf().getCurrentPeers()).hasSize(2);

            assertThat(settle(null).obstacle()).contains("in progress");
        }
        until(() -> settle(null).obstacle() == null);

        String replica = replaceThirdNode().replica();
        synchronized (log(1).logObserver()) {
            assertThat(settle(replica).obstacle()).contains("in progress");
            until(() -> division(3).getRaftConf().getCurrentPeers().size() == 3);

            assertThat(settle(replica).obstacle()).contains("in progress");
            assertThat(cluster.node(3).raft().outside()).hasSize(1);
        }
        until(() -> settle(replica).obstacle() == null);
        until(() -> log(3).appliedIndex() == division(1).getRaftConf().getLogEntryIndex());
        assertThat(cluster.node(3).raft().outside()).isEmpty();

        candidates.clear(); // Without heartbeats, the replica does not learn the commit index after its restart.
        cluster.kill(3);
        assertThat(cluster.start(3).raft().outside()).isEmpty();
    }

    /** This is why {@link Membership} never changes more than one replica at a time. */
    @Test
    void aLeaderElectedDuringAnUncommittedMembershipChangeUsesOnlyTheNewMemberList() throws IOException {
        start(Map.of());
        synchronized (log(1).logObserver()) {
            var _ = changeMembers(peers(2, 3));
            long joint = division(1).getRaftConf().getLogEntryIndex();
            until(() -> division(2).getRaftLog().getFlushIndex() >= joint);
            assertThat(division(2).getRaftConf().getPreviousPeers()).hasSize(3);

            synchronized (log(2).logObserver()) {
                startElection(2);
                until(() -> division(2).getRaftConf().getLogEntryIndex() > joint);

                assertThat(division(2).getRaftConf().getPreviousPeers()).isEmpty();
                assertThat(division(2).getRaftLog().getLastCommittedIndex()).isLessThan(joint);
            }
        }
    }

    @Test
    void aLeadershipTransferDoesNotBlockItsCaller() throws Exception {
        start(Map.of());
        Log leader = log(1);
        synchronized (division(1)) { // Ratis holds this monitor while it waits for room in the log's queue.
            CompletableFuture.runAsync(() -> leader.handOver("n2"::equals)).get(30, TimeUnit.SECONDS);
        }
        until(() -> division(2).getInfo().isLeader());
    }

    /** The leader may have counted the acknowledgement, although the follower never learned of the commit. */
    @Test
    void aFollowerDoesNotDiscardAnEntryThatItAcknowledgedButNeverApplied() throws IOException {
        start(Map.of());
        synchronized (log(1).logObserver()) {
            long index = appendWithoutWaiting();
            until(() -> ReplicaStatusReader.followers(division(1)).stream()
                    .allMatch(follower -> follower.matchIndex() >= index));
            assertThat(Watermark.read(groupDirectory(2).resolve("watermark"))).hasValue(index + 1);
            assertThat(cluster.kill(2).log(0).appliedIndex()).isLessThan(index);
        }
        FileDamage.LAST_BYTE_FLIPPED.applyTo(
                SegmentFile.scanAll(groupDirectory(2).resolve("current"))
                        .getLast()
                        .path());

        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> cluster.start(2))
                .withMessageContaining("were acknowledged");
    }

    @Test
    void aReplicaRestartsAfterANewLeaderHasShortenedItsLog() throws IOException {
        start(Map.of());
        cluster.kill(2);
        cluster.kill(3);
        appendWithoutWaiting();
        appendWithoutWaiting();
        long discarded = appendWithoutWaiting();
        until(() -> division(1).getRaftLog().getFlushIndex() == discarded);
        cluster.kill(1);
        cluster.startAll();

        elect(2);
        until(() -> log(1).appliedIndex() == log(2).appliedIndex());
        cluster.kill(1);

        assertThat(log(2).appliedIndex()).isLessThan(discarded);
        assertThat(Watermark.read(groupDirectory(1).resolve("watermark"))).hasValue(log(2).appliedIndex() + 1);
        assertThat(cluster.start(1).log(0).division().getRaftLog().getNextIndex())
                .isEqualTo(log(2).appliedIndex() + 1);
    }

    /** Ratis would fall back to the initial members, and count the removed replica towards a majority. */
    @Test
    void aReplicaDoesNotStartIfItsMembershipFileIsLostAndItsLogIsPurged() throws IOException {
        start(Map.of("segment.size", "4KB", "segment.preallocated", "4KB", "snapshot.threshold", "30"));
        assertThat(changeMembers(peers(1, 2)).join().isSuccess()).isTrue();
        long changed = division(1).getRaftConf().getLogEntryIndex();
        until(() -> {
            cluster.commit(0, Records.decided(Records.id(0, 1, log(1).appliedIndex())));
            return division(2).getRaftLog().getStartIndex() > changed;
        });
        cluster.commit(0);
        cluster.kill(2);
        Files.write(groupDirectory(2).resolve("current/raft-meta.conf"), new byte[0]);

        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> cluster.start(2))
                .withMessageContaining("The members of group 0 are unknown");
    }

    /** A pause that is as long as the timeout fails the change, so the test then tries again. */
    @Test
    @FullTierTest
    void aResponsiveReplicaMayTakeLongerThanTheStagingTimeoutToCatchUp() throws IOException {
        start(Map.of("staging-timeout", "2s"));
        assertThat(changeMembers(peers(1, 2)).join().isSuccess()).isTrue();
        GroupLog joiner = replaceThirdNode();
        List<RaftPeer> members = new ArrayList<>(peers(1, 2));
        members.add(cluster.peers().get(2).replica(joiner.replica()));

        synchronized (joiner.logObserver()) {
            until(() -> changeMembers(members)
                    .handle((reply, failure) -> false)
                    .completeOnTimeout(true, 6, TimeUnit.SECONDS)
                    .join());
            assertThat(division(1).getRaftConf().getCurrentPeers()).hasSize(2);
        }

        until(() -> settle(joiner.replica()).obstacle() == null);
    }

    private GroupLog replaceThirdNode() throws IOException {
        cluster.kill(3);
        FileSystemUtils.deleteRecursively(cluster.dataDir(3));
        Node node = cluster.create(
                TestTopology.of("n3", cluster.dataDir(3), cluster.peers(), cluster.groups(), true, null));
        return cluster.start(3, node).log(0);
    }

    /** Ratis derives the heartbeat interval from the election timeout, and has no API to send a heartbeat sooner. */
    private void sendHeartbeats() {
        for (RaftServer.Division division : candidates) {
            Object role = ReflectionTestUtils.invokeMethod(division, "getRole");
            Optional<?> leader = ReflectionTestUtils.invokeMethod(role, "getLeaderState");
            leader.ifPresent(state -> ReflectionTestUtils.<Stream<LogAppender>>invokeMethod(state, "getLogAppenders")
                    .forEach(appender -> {
                        appender.triggerHeartbeat();
                        appender.notifyLogAppender();
                    }));
        }
    }

    private void elect(int n) throws IOException {
        startElection(n);
        RaftServer.Division division = division(n);
        until(() -> {
            // A candidate whose vote requests time out becomes a follower. This replaces its election timeout.
            synchronized (division) {
                if (division.getInfo().isFollower()) {
                    ReflectionTestUtils.invokeMethod(division, "changeToCandidate", true);
                }
            }
            return log(n).leadership().ready();
        });
    }

    /** Sends the request by which a leader hands over. */
    private void startElection(int n) throws IOException {
        RaftServer.Division division = division(n);
        candidates.add(division);
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        var request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(division(1).getId().toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(log(n).id())))
                .setLeaderLastEntry(last == null ? TermIndexProto.getDefaultInstance() : last.toProto());
        assertThat(division.getRaftServer()
                        .startLeaderElection(request.build())
                        .getServerReply()
                        .getSuccess())
                .isTrue();
    }

    /** Changes the members directly, which avoids the wait until a replica counts as lost. */
    private CompletableFuture<RaftClientReply> changeMembers(List<RaftPeer> members) throws IOException {
        RaftServer server = division(1).getRaftServer();
        return server.setConfigurationAsync(
                new SetConfigurationRequest(ClientId.randomId(), server.getId(), GroupIds.idOf(0), 0, members));
    }

    private List<RaftPeer> peers(Integer... nodes) {
        return List.of(nodes).stream()
                .map(n -> cluster.peers().get(n - 1).replica("n" + n))
                .toList();
    }

    private Log.Members settle(@Nullable String replica) {
        return log(1).settle("n3", replica).toCompletableFuture().join();
    }

    /** Appends an entry at the first node, and returns its index. */
    private long appendWithoutWaiting() {
        long index = division(1).getRaftLog().getNextIndex();
        log(1).append(LogCluster.nextBatch(), log(1).leadership().term(), List.of());
        until(() -> division(1).getRaftLog().getNextIndex() > index);
        return index;
    }

    private static void until(Callable<Boolean> condition) {
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(MAX_WAIT)
                .until(condition);
    }

    private GroupLog log(int n) {
        return cluster.node(n).log(0);
    }

    private RaftServer.Division division(int n) {
        return log(n).division();
    }

    private Path groupDirectory(int n) {
        return GroupFiles.in(
                        cluster.dataDir(n).resolve("raft"), cluster.groups().getFirst())
                .directory();
    }
}
