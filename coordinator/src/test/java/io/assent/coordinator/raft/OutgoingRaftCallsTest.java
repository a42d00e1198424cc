package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests that Ratis does not retain the snapshot data that it has sent. */
class OutgoingRaftCallsTest {

    @Test
    void onlyTheSentCopyOfARequestHoldsItsData() {
        InstallSnapshotRequestProto request = InstallSnapshotRequestProto.newBuilder()
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setRequestIndex(7)
                        .addFileChunks(FileChunkProto.newBuilder()
                                .setFilename("000005.sst")
                                .setData(ByteString.copyFromUtf8("rows"))))
                .build();
        byte[] whole = request.toByteArray();

        assertThat(OutgoingRaftCalls.takeChunks(request).toByteArray()).isEqualTo(whole);
        assertThat(request.getSnapshotChunk().getFileChunks(0).getData()).isEmpty();
    }
}
