package io.assent.coordinator.raft;

import io.assent.coordinator.raft.PeerCredentials.PeerTokens;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits only the requests of this cluster's nodes to the Raft server. Ratis itself follows any leader with a higher
 * term, so another cluster that still has this node's address would overwrite its log.
 */
final class IncomingRaftCalls implements ServerInterceptor {

    /** Ends the description of the status for a group that this node has not opened. */
    static final String NOT_OPEN = " is not open on this node";

    private static final Logger LOG = LoggerFactory.getLogger(IncomingRaftCalls.class);
    private static final long LOG_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final RaftNode node;
    private final Map<Integer, GroupLog> groups;
    private final PeerCredentials credentials;
    private final LeaderCrashDetector crashDetector;
    private final Counter rejections;
    private volatile long nextLogAt = System.nanoTime();

    IncomingRaftCalls(
            RaftNode node,
            Map<Integer, GroupLog> groups,
            PeerCredentials credentials,
            LeaderCrashDetector crashDetector,
            MeterRegistry meters) {
        this.node = node;
        this.groups = groups;
        this.credentials = credentials;
        this.crashDetector = crashDetector;
        this.rejections = Counter.builder("assent.raft.rejections")
                .description("Raft requests that were rejected because of their secret, cluster or addressee")
                .register(meters);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
                call.getMethodDescriptor().getServiceName())) {
            call.close(Status.PERMISSION_DENIED.withDescription("This port serves only replication"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new CheckingListener<>(call, headers.get(PeerCredentials.HEADER), next.startCall(call, headers));
    }

    /** Returns the last entry that has been applied, in this run or before a restart. */
    private static TermIndex lastCommitted(GroupLog log) {
        TermIndex applied = log.machine().getLastAppliedTermIndex();
        long recovered = log.commitRecord().map(CommitRecord::recoveredIndex).orElse(-1L);
        return recovered <= applied.getIndex()
                ? applied
                : Objects.requireNonNullElse(
                        Objects.requireNonNull(log.division()).getRaftLog().getTermIndex(recovered), applied);
    }

    /** Checks the credentials of a call once, and the identity in each of its messages. */
    private final class CheckingListener<Q> extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, ?> call;
        private final @Nullable PeerTokens senderTokens;
        private boolean authenticated;
        private boolean closed;

        /** The group for which this call has delivered entries or heartbeats. */
        private @Nullable GroupLog replicated;

        CheckingListener(ServerCall<Q, ?> call, @Nullable String header, ServerCall.Listener<Q> ratis) {
            super(ratis);
            this.call = call;
            this.senderTokens = header == null ? null : PeerTokens.parse(header);
        }

        @Override
        public void onMessage(Q request) {
            if (closed) {
                return;
            }
            RaftMessage message = new RaftMessage((Message) request);
            GroupLog log = groups.get(message.group());
            // Until the group is open, its incarnation is unknown, and a snapshot chunk would fail the start.
            if (log == null || log.division() == null) {
                close(Status.UNAVAILABLE.withDescription("Group " + message.group() + NOT_OPEN));
                return;
            }
            String reason = findObjection(message, log.incarnation());
            if (reason != null) {
                reject(message, log, reason);
                return;
            }
            if (message.incarnation() != 0
                    && message.contradicts(lastCommitted(log), log.leadership().term())) {
                node.fail(
                        "The leader " + message.sender() + " of group " + message.group()
                                + " lacks entries that this node knows to be"
                                + " committed, so another node has lost data or has started from an old copy."
                                + " Keep this node's data, and see"
                                + " \"The logs have diverged\" in the runbook.",
                        null);
                close(Status.DATA_LOSS.withDescription(
                        "The leader lacks committed entries of replica " + node.replica()));
                return;
            }
            log.progress().leaderHasCommitted(message.commitIndex());
            switch (request) {
                case AppendEntriesRequestProto _ -> {
                    replicated = log;
                    crashDetector.onAppend(log.group().number());
                    super.onMessage(request);
                }
                case RequestVoteRequestProto poll
                when LeaderCrashDetector.isPoll(poll) ->
                    respond(crashDetector.answerPoll(poll, Objects.requireNonNull(log.division())));
                default -> super.onMessage(request);
            }
        }

        private @Nullable String findObjection(RaftMessage message, long own) {
            if (senderTokens == null) {
                return "it has no credentials";
            }
            authenticated = authenticated || credentials.accepts(senderTokens);
            if (!authenticated) {
                return "its sender does not hold this cluster's secret";
            }
            if (own == 0 && credentials.lacksSecretOf(senderTokens)) {
                return "its sender has a secret, and this node has neither a secret nor data";
            }
            // A replica that has not yet applied its group's first entry knows no incarnation, and must still take
            // part.
            if (own != 0 && message.incarnation() != 0 && message.incarnation() != own) {
                return "its sender belongs to another cluster";
            }
            return message.isAddressedTo(node.replica()) ? null : "it is addressed to another replica";
        }

        private void reject(RaftMessage message, GroupLog log, String reason) {
            rejections.increment();
            if (System.nanoTime() - nextLogAt >= 0) {
                nextLogAt = System.nanoTime() + LOG_PAUSE_NANOS;
                LOG.warn(
                        "Rejected a Raft request, because {}. Check the secret, and whether another cluster"
                                + " uses this node's address:"
                                + " group={} from={} sender={} senderIncarnation={} replica={} incarnation={}",
                        reason,
                        message.group(),
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        message.sender(),
                        HexFormat.of().toHexDigits(message.incarnation()),
                        node.replica(),
                        HexFormat.of().toHexDigits(log.incarnation()));
            }
            close(Status.PERMISSION_DENIED.withDescription(
                    "Replica " + node.replica() + " rejected the request, because " + reason));
            if (message.commitIndex() >= 0
                    && message.isAddressedToNode(node.topology().self())
                    && credentials.accepts(Objects.requireNonNullElse(senderTokens, PeerTokens.NONE))) {
                node.failIfStandalone();
            }
        }

        @SuppressWarnings("unchecked") // The call's request was a vote request.
        private void respond(RequestVoteReplyProto reply) {
            call.sendHeaders(new Metadata());
            ((ServerCall<Q, RequestVoteReplyProto>) call).sendMessage(reply);
            close(Status.OK);
        }

        private void close(Status status) {
            closed = true;
            call.close(status, new Metadata());
        }

        @Override
        public void onHalfClose() {
            if (!closed) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            reportEnd();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            reportEnd();
            super.onComplete();
        }

        private void reportEnd() {
            if (replicated != null) {
                crashDetector.onStreamEnd(replicated.group().number());
            }
        }
    }
}
