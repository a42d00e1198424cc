package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reproduces a fault of a leader, with two plain Ratis servers. See {@link RatisFaultsTest}. */
@SystemTest
class RatisSenderFaultTest {

    @TempDir
    private Path directory;

    @Test
    void restartedSenderTreatsItsVoterAsANewReplicaForTheRestOfTheTerm() throws IOException {
        List<RaftPeer> peers = Stream.of("first", "second")
                .map(id -> RaftPeer.newBuilder()
                        .setId(id)
                        .setAddress("127.0.0.1:" + Ports.free())
                        .build())
                .toList();
        RaftGroup group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
        AtomicBoolean failed = new AtomicBoolean();
        AtomicInteger bootstrapping = new AtomicInteger();
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (sender, receiver, arguments) -> {
            if (sender.equals(peers.getFirst().getId()) && arguments[0] instanceof AppendEntriesRequestProto request) {
                if (failed.compareAndSet(false, true)) {
                    throw new IllegalStateException("The sender fails once");
                }
                bootstrapping.addAndGet(request.getInitializing() && request.getLeaderCommit() >= 0 ? 1 : 0);
            }
            return true;
        });
        try (RaftServer leader = start(group, peers.getFirst(), 200);
                RaftServer _ = start(group, peers.getLast(), 600_000)) {
            await().atMost(Duration.ofSeconds(90)).until(() -> bootstrapping.get() >= 10);

            assertThat(leader.getDivision(group.getGroupId()).getInfo().isLeaderReady())
                    .isTrue();
        } finally {
            CodeInjectionForTesting.put(
                    GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (sender, receiver, arguments) -> false);
        }
    }

    /** Starts a server that keeps the leadership for eleven minutes without replies. */
    private RaftServer start(RaftGroup group, RaftPeer self, int firstElectionMillis) throws IOException {
        RaftProperties settings = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(
                settings, List.of(directory.resolve(self.getId().toString()).toFile()));
        GrpcConfigKeys.Server.setHost(settings, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(
                settings, NetUtils.createSocketAddr(self.getAddress()).getPort());
        RaftServerConfigKeys.Rpc.setTimeoutMin(settings, TimeDuration.ONE_MILLISECOND.multiply(firstElectionMillis));
        RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.ONE_MINUTE.multiply(11));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                settings, TimeDuration.ONE_MILLISECOND.multiply(2 * firstElectionMillis));
        RaftServer server = RaftServer.newBuilder()
                .setServerId(self.getId())
                .setGroup(group)
                .setStateMachine(new BaseStateMachine())
                .setProperties(settings)
                .build();
        server.start();
        return server;
    }
}
