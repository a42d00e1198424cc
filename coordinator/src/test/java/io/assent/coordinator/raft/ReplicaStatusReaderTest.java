package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.raft.ReplicaStatusReader.Follower;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading the replication progress of followers from Ratis. */
class ReplicaStatusReaderTest {

    private static final List<Follower> FOLLOWERS = List.of(new Follower("n2", 10, 900), new Follower("n3", 20, 7));

    /** Ratis moves a restarted sender to the end of its list, which may happen between any two reads. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void reportsEachFollowersOwnMatchIndexEvenIfRatisReordersFollowersDuringTheRead(int restartBeforeRead) {
        List<Follower> senders = new ArrayList<>(FOLLOWERS);
        AtomicInteger reads = new AtomicInteger();
        Runnable read = () -> Collections.rotate(senders, reads.incrementAndGet() == restartBeforeRead ? -1 : 0);
        DivisionInfo info = mock();
        when(info.getRoleInfoProto()).thenAnswer(call -> {
            read.run();
            RoleInfoProto.Builder role = RoleInfoProto.newBuilder();
            senders.forEach(sender -> role.getLeaderInfoBuilder()
                    .addFollowerInfoBuilder()
                    .setLastRpcElapsedTimeMs(sender.millisSinceResponse())
                    .getIdBuilder()
                    .setId(ByteString.copyFromUtf8(sender.replica())));
            return role.build();
        });
        when(info.getFollowerMatchIndices()).thenAnswer(call -> {
            read.run();
            return senders.stream().mapToLong(Follower::matchIndex).toArray();
        });
        RaftServer.Division division = mock();
        when(division.getInfo()).thenReturn(info);

        assertThat(ReplicaStatusReader.followers(division)).containsExactlyInAnyOrderElementsOf(FOLLOWERS);
    }
}
