package io.assent.coordinator.raft;

import java.util.Map;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests that {@link IncomingRaftCalls} has admitted to Ratis, through the {@link RequestGate} of their
 * group.
 *
 * <p>Entries, votes, snapshot chunks and leadership transfers wait at the gate. A pre-vote changes nothing, and passes.
 * A heartbeat must not wait, or a slow disk would cause elections. If the gate is closed, it passes as a mere sign of
 * life.
 */
final class OrderedRaftCalls implements ServerInterceptor {

    /** The number of committed entries that a replica may have left to apply when it accepts the leadership. */
    private static final long MAX_SUCCESSOR_BACKLOG = 1_000;

    private final Map<Integer, GroupLog> groups;

    OrderedRaftCalls(Map<Integer, GroupLog> groups) {
        this.groups = groups;
    }

    @Override
    @SuppressWarnings("unchecked") // All requests and replies are protocol buffers.
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Replies replies = new Replies((ServerCall<Message, Message>) call);
        var ratis = ((ServerCallHandler<Message, Message>) next).startCall(replies, headers);
        return (ServerCall.Listener<Q>) new Requests(replies, ratis);
    }

    private final class Requests extends SimpleForwardingServerCallListener<Message> {

        private final Replies replies;

        /** The group of a vote or a transfer, which Ratis executes only when the call is half-closed. */
        private @Nullable GroupLog deferred;

        Requests(Replies replies, ServerCall.Listener<Message> ratis) {
            super(ratis);
            this.replies = replies;
        }

        @Override
        public void onMessage(Message request) {
            GroupLog log = groups.get(new RaftMessage(request).group());
            if (log == null || log.isClosed() || replies.isClosed()) {
                replies.refuse("The replica has been closed");
                return;
            }
            RaftServer.Division division = Objects.requireNonNull(log.division());
            switch (request) {
                case AppendEntriesRequestProto heartbeat
                when heartbeat.getEntriesCount() == 0 -> {
                    if (!log.gate().tryRun(division.getRaftLog(), () -> append(heartbeat, division))) {
                        super.onMessage(AppendRequests.toSignOfLife(heartbeat));
                    }
                }
                case AppendEntriesRequestProto entries -> inTurn(log, () -> append(entries, division));
                case InstallSnapshotRequestProto chunk -> inTurn(log, () -> install(chunk, log));
                case RequestVoteRequestProto vote -> {
                    deferred = vote.getPreVote() ? null : log;
                    super.onMessage(request);
                }
                case StartLeaderElectionRequestProto _ when hasBacklog(log) -> replies.declineLeadership();
                default -> {
                    deferred = log;
                    super.onMessage(request);
                }
            }
        }

        @Override
        public void onHalfClose() {
            if (replies.isClosed()) {
                return;
            }
            if (deferred == null) {
                super.onHalfClose();
            } else {
                inTurn(deferred, super::onHalfClose);
            }
        }

        private void inTurn(GroupLog log, Runnable request) {
            if (!log.gate().run(Objects.requireNonNull(log.division()).getRaftLog(), () -> isAbandoned(log), request)) {
                replies.refuse("The replica is waiting for its disk");
            }
        }

        private void append(AppendEntriesRequestProto request, RaftServer.Division division) {
            AppendEntriesRequestProto corrected = AppendRequests.correct(request, division);
            if (corrected.getEntriesCount() == 0 && corrected.hasPreviousLog()) {
                replies.acknowledge(corrected);
            }
            super.onMessage(corrected);
        }

        private void install(InstallSnapshotRequestProto chunk, GroupLog log) {
            try {
                super.onMessage(new SnapshotReceiver(log, () -> isAbandoned(log)).prepareFor(chunk));
            } catch (SnapshotReceiver.RefusedException e) {
                replies.refuse(String.valueOf(e.getMessage()));
            }
        }
    }

    private static boolean isAbandoned(GroupLog log) {
        return Context.current().isCancelled()
                || log.isClosed()
                || Thread.currentThread().isInterrupted();
    }

    /** Ratis chooses a successor by its log alone, but a leader commits nothing until it has applied that log. */
    private static boolean hasBacklog(GroupLog log) {
        return log.commitIndex() - log.appliedIndex() > MAX_SUCCESSOR_BACKLOG;
    }

    /** Sends the replies of one call, which come from Ratis's threads and from the call's own. */
    private static final class Replies extends SimpleForwardingServerCall<Message, Message> {

        private @Nullable AppendEntriesRequestProto verifiedHeartbeat;
        private boolean closed;

        Replies(ServerCall<Message, Message> call) {
            super(call);
        }

        /**
         * Makes a successful reply to this heartbeat acknowledge its previous entry, as Raft specifies. Ratis would
         * acknowledge nothing, so a leader that has lost one reply could not commit until it sends another entry. A new
         * leader sends none before its first one has committed.
         */
        synchronized void acknowledge(AppendEntriesRequestProto heartbeat) {
            verifiedHeartbeat = heartbeat;
        }

        @Override
        public synchronized void sendMessage(Message reply) {
            if (!closed) {
                super.sendMessage(
                        verifiedHeartbeat != null && reply instanceof AppendEntriesReplyProto append
                                ? AppendRequests.withMatchIndex(append, verifiedHeartbeat)
                                : reply);
            }
        }

        /** Replies without an error status, which could make the leader's transfer fail in a way that never ends it. */
        synchronized void declineLeadership() {
            sendHeaders(new Metadata());
            sendMessage(StartLeaderElectionReplyProto.getDefaultInstance());
            close(Status.OK, new Metadata());
        }

        void refuse(String reason) {
            close(Status.UNAVAILABLE.withDescription(reason), new Metadata());
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }

        synchronized boolean isClosed() {
            return closed;
        }
    }
}
