package io.assent.coordinator.raft;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/** Rewrites the append requests and replies with which Ratis would depart from Raft. */
final class AppendRequests {

    private AppendRequests() {}

    /** Returns a heartbeat that neither compares the logs nor commits an entry. */
    static AppendEntriesRequestProto toSignOfLife(AppendEntriesRequestProto heartbeat) {
        return withoutUnverifiedCommit(heartbeat.toBuilder().clearPreviousLog().build());
    }

    /** Corrects a request that has passed the {@link RequestGate}. */
    static AppendEntriesRequestProto correct(AppendEntriesRequestProto request, RaftServer.Division division) {
        return withoutUnverifiedCommit(withoutRepeatedEntries(request, division));
    }

    /**
     * Replaces a late or repeated request by the equivalent heartbeat if the log has a later change of members. Ratis
     * would keep that entry in the log, but return to the earlier members.
     */
    private static AppendEntriesRequestProto withoutRepeatedEntries(
            AppendEntriesRequestProto request, RaftServer.Division division) {
        if (request.getEntriesCount() == 0) {
            return request;
        }
        TermIndex last = TermIndex.valueOf(request.getEntriesList().getLast());
        return division.getRaftConf().getLogEntryIndex() > last.getIndex()
                        && division.getRaftLog().contains(last)
                ? request.toBuilder()
                        .clearEntries()
                        .setPreviousLog(last.toProto())
                        .build()
                : request;
    }

    /**
     * Limits the commit index of a request that names no previous entry to the entries that it contains. Ratis would
     * commit one more, although the request does not show that the follower's entry matches the leader's. A follower
     * with another first entry, left by an unsuccessful first leader, could then never replace it and catch up.
     */
    private static AppendEntriesRequestProto withoutUnverifiedCommit(AppendEntriesRequestProto request) {
        if (request.hasPreviousLog()) {
            return request;
        }
        long lastSent = request.getEntriesCount() == 0
                ? RaftLog.INVALID_LOG_INDEX
                : request.getEntriesList().getLast().getIndex();
        return request.toBuilder()
                .setLeaderCommit(Math.min(request.getLeaderCommit(), lastSent))
                .build();
    }

    /** Makes a reply acknowledge the previous entry of a heartbeat, if it is the successful reply to that heartbeat. */
    static AppendEntriesReplyProto withMatchIndex(AppendEntriesReplyProto reply, AppendEntriesRequestProto heartbeat) {
        return reply.getResult() == AppendResult.SUCCESS
                        && reply.getServerReply().getCallId()
                                == heartbeat.getServerRequest().getCallId()
                ? reply.toBuilder()
                        .setMatchIndex(heartbeat.getPreviousLog().getIndex())
                        .build()
                : reply;
    }
}
