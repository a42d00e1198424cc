package io.assent.coordinator.raft;

import io.assent.coordinator.leader.PeerProbes.Cause;
import io.assent.coordinator.leader.PeerProbes.Result;
import io.assent.transport.RemoteText;
import io.assent.transport.Tls;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.springframework.core.NestedExceptionUtils;

/**
 * Sends one vote request on a new connection, with the address, TLS configuration and credentials of a real one.
 *
 * <p>The request is a {@linkplain LeaderCrashDetector poll} for a term that does not exist. The peer checks it like any
 * vote request and declines it, and neither side changes its state.
 */
record VoteProbe(PeerCredentials credentials, GroupLog log, RaftServer.Division division, RaftPeer voter) {

    /** Longer than the three seconds that Ratis gives a vote request. */
    private static final long TIMEOUT_SECONDS = 4;

    private static final long NO_TERM = -1;
    private static final int MAX_DETAIL_LENGTH = 300;

    /** Returns the result, or nothing if the peer has not opened the group yet. Blocks up to the timeout. */
    Optional<Result> run() {
        String address = RatisInternals.addressOf(division.getRaftServer(), voter);
        try {
            // gRPC would log a warning for each failed lookup.
            InetAddress.getAllByName(new Topology.Peer(voter.getId().toString(), address).host());
        } catch (UnknownHostException e) {
            return failure(Cause.UNRESOLVED, "The host of " + address + " cannot be resolved");
        }
        try (PeerConnection connection = PeerConnection.to(address, credentials)) {
            var _ = RaftServerProtocolServiceGrpc.newBlockingStub(connection.channel())
                    .withInterceptors(new OutgoingRaftCalls(
                            credentials, Map.of(log.group().number(), log)))
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .requestVote(LeaderCrashDetector.poll(division, voter.getId(), NO_TERM));
            return Optional.of(Result.SUCCESS);
        } catch (StatusRuntimeException e) {
            return explain(e, address);
        }
    }

    private static Optional<Result> explain(StatusRuntimeException e, String address) {
        Status status = e.getStatus();
        String description = Objects.toString(status.getDescription(), "");
        Throwable root = NestedExceptionUtils.getMostSpecificCause(e);
        String reason = Objects.requireNonNullElse(root.getMessage(), "The connection was closed");
        if (description.endsWith(IncomingRaftCalls.NOT_OPEN)) {
            return Optional.empty();
        }
        if (Tls.isHandshakeFailure(e)) {
            return failure(Cause.TLS, "The TLS handshake with " + address + " failed: " + reason);
        }
        return switch (status.getCode()) {
            case PERMISSION_DENIED -> failure(Cause.REJECTED, description);
            case DEADLINE_EXCEEDED ->
                failure(Cause.TIMEOUT, address + " did not respond within " + TIMEOUT_SECONDS + " seconds");
            default -> failure(Cause.UNREACHABLE, "The connection to " + address + " failed: " + reason);
        };
    }

    private static Optional<Result> failure(Cause cause, String detail) {
        return Optional.of(new Result(cause.name(), RemoteText.singleLine(detail, MAX_DETAIL_LENGTH)));
    }
}
