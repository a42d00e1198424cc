package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import io.assent.protocol.state.LogRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests a node that listens at an address to which another cluster still sends its log. */
@SystemTest
class ForeignClusterTest {

    @TempDir
    private Path directory;

    /** Starts the first node of a cluster at the address of the first node of another. */
    private static Node startAtForeignAddress(LogCluster own, LogCluster foreign) {
        List<Topology.Peer> peers = new ArrayList<>(own.peers());
        peers.set(0, foreign.peers().getFirst());
        return own.start(1, own.create(TestTopology.of("n1", own.dataDir(1), peers, own.groups())));
    }

    private LogCluster cluster(String name) {
        return new LogCluster(directory.resolve(name), 3, 1, Map.of());
    }

    private static void startWithoutFirstNode(LogCluster cluster) {
        cluster.start(2);
        cluster.start(3);
        LogRecord.Founded usual = (LogRecord.Founded) Records.founded();
        cluster.awaitSameState(
                0,
                cluster.commit(0, new LogRecord.Founded(7, usual.key(), 0, usual.slots()))
                        .index());
    }

    private static void awaitRejection(Node node) {
        eventually().until(() -> node.meters().counter("assent.raft.rejections").count() > 1);
        assertThat(node.log(0).leadership().leader()).isNull();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void nodeRejectsTheLeaderOfAnotherClusterAndLogsBothIncarnations(CapturedOutput output) {
        try (LogCluster own = cluster("own").startAll();
                LogCluster foreign = cluster("foreign")) {
            own.awaitSameState(0, own.commit(0, Records.founded()).index());
            own.node(1).log(0).syncCommitRecord();
            List.of(1, 2, 3).forEach(own::kill);
            startWithoutFirstNode(foreign);

            awaitRejection(startAtForeignAddress(own, foreign));

            assertThat(output).contains("senderIncarnation=0000000000000007 replica=n1 incarnation=0123456789abcdef");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", ""})
    void emptyNodeAcceptsOnlyPeersWithWhichItSharesASecret(String secrets) {
        try (LogCluster own = cluster("own").withSecrets(secrets.lines().toArray(String[]::new));
                LogCluster other = cluster("other").withSecrets("old")) {
            startWithoutFirstNode(other);
            Node node = startAtForeignAddress(own, other);

            awaitRejection(node);
            assertThat(node.log(0).state().founded()).isNull();

            own.withSecrets("new", "old");
            eventually().until(() -> node.log(0).incarnation() == 7);
        }
    }

    @Test
    void requestWithoutCredentialsIsRejected() {
        try (LogCluster cluster = cluster("own")) {
            cluster.start(1);
            cluster.start(2);
            ManagedChannel channel = NettyChannelBuilder.forTarget(
                            cluster.peers().getFirst().address())
                    .usePlaintext()
                    .build();
            RequestVoteRequestProto vote = RequestVoteRequestProto.newBuilder()
                    .setCandidateTerm(1_000)
                    .setServerRequest(RaftRpcRequestProto.newBuilder()
                            .setRequestorId(RaftPeerId.valueOf("n2").toByteString())
                            .setReplyId(RaftPeerId.valueOf("n1").toByteString())
                            .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GroupIds.idOf(0))))
                    .build();
            try {
                assertThatThrownBy(() -> RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                                .requestVote(vote))
                        .hasMessageContaining("it has no credentials");
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
