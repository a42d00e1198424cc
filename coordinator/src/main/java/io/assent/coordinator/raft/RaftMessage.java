package io.assent.coordinator.raft;

import io.assent.protocol.state.ClusterNode;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.util.ProtoUtils;
import org.springframework.util.StringUtils;

/**
 * A request between two Raft servers, with the incarnation of its sender's group.
 *
 * <p>The groups of all clusters have the same Ratis IDs, but each has a random incarnation. It travels in a field that
 * Ratis does not define.
 */
record RaftMessage(Message content) {

    /** The request types of Ratis share no interface, but each has its header in the field with this number. */
    private static final int HEADER_FIELD = AppendEntriesRequestProto.SERVERREQUEST_FIELD_NUMBER;

    private static final int INCARNATION_FIELD = 1_001;

    private RaftRpcRequestProto header() {
        return (RaftRpcRequestProto)
                content.getField(content.getDescriptorForType().findFieldByNumber(HEADER_FIELD));
    }

    /** Returns the number of the group, or -1 if it is not one of Assent's. */
    int group() {
        return GroupIds.numberOf(
                ProtoUtils.toRaftGroupId(header().getRaftGroupId()).getUuid());
    }

    /** Returns the sender's replica ID, made safe for the log. */
    String sender() {
        return StringUtils.truncate(header().getRequestorId().toStringUtf8(), 200)
                .replaceAll("[^!-~]", "?");
    }

    boolean isAddressedTo(String replica) {
        return header().getReplyId().toStringUtf8().equals(replica);
    }

    boolean isAddressedToNode(String node) {
        return ClusterNode.nodeOf(header().getReplyId().toStringUtf8()).equals(node);
    }

    /** Returns the sender's incarnation, or 0 if it has sent none. */
    long incarnation() {
        List<Long> values =
                content.getUnknownFields().getField(INCARNATION_FIELD).getFixed64List();
        return values.isEmpty() ? 0 : values.getFirst();
    }

    Message withIncarnation(long incarnation) {
        UnknownFieldSet.Field field =
                UnknownFieldSet.Field.newBuilder().addFixed64(incarnation).build();
        return content.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(INCARNATION_FIELD, field)
                        .build())
                .build();
    }

    /**
     * Returns whether a current leader has another entry in place of one that the receiver has applied. Raft rules that
     * out, unless a replica has lost data unnoticed. An earlier leader may have entries that were never committed.
     */
    boolean contradicts(TermIndex applied, long currentTerm) {
        if (!(content instanceof AppendEntriesRequestProto append) || append.getLeaderTerm() < currentTerm) {
            return false;
        }
        if (append.hasPreviousLog() && replaces(TermIndex.valueOf(append.getPreviousLog()), applied)) {
            return true;
        }
        return append.getEntriesList().stream().anyMatch(entry -> replaces(TermIndex.valueOf(entry), applied));
    }

    /** Terms never decrease along a log, so no entry up to the applied one can have a later term. */
    private static boolean replaces(TermIndex entry, TermIndex applied) {
        return entry.getIndex() <= applied.getIndex() && entry.getTerm() > applied.getTerm();
    }

    /** Returns the highest index that this message shows to be committed, or -1. */
    long commitIndex() {
        return switch (content) {
            case AppendEntriesRequestProto append ->
                append.getCommitInfosList().stream()
                        .mapToLong(CommitInfoProto::getCommitIndex)
                        .max()
                        .orElse(-1);
            case InstallSnapshotRequestProto install ->
                install.getSnapshotChunk().getTermIndex().getIndex();
            default -> -1;
        };
    }
}
