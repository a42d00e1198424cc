package io.assent.coordinator.raft;

import io.assent.protocol.state.ClusterNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election without waiting for the election timeout when a leader's process has ended.
 *
 * <p>A follower suspects its leader when the stream of log entries ends or a heartbeat is missing. It starts an election
 * only if the leader's port then refuses connections from a majority of the replicas. One follower's evidence is not
 * enough, because its own proxy may be restarting. A leader that is slow or paused still accepts connections. A lost host
 * refuses nothing, and the election timeout detects it. Raft's safety does not depend on when elections start.
 *
 * <p>The follower polls the others with a marked pre-vote request, which {@link IncomingRaftCalls} passes to
 * {@link #answerPoll}. Ratis would reject a pre-vote until the election timeout has passed.
 */
final class LeaderCrashDetector {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderCrashDetector.class);
    private static final int CHECK_INTERVAL_MILLIS = 50;
    private static final int CONNECT_TIMEOUT_MILLIS = 100;

    /** The call ID that marks a poll. Ratis sets none in its own vote requests. */
    private static final long POLL = -1;

    private final Supplier<Topology> topology;
    private final long missedHeartbeatMillis;

    /** The delay of each further follower. Simultaneous elections would split the votes. */
    private final long staggerMillis;

    /** When each group's stream ended, by {@link System#nanoTime}, unless a leader has sent a request since. */
    private final Map<Integer, Long> streamEnds = new ConcurrentHashMap<>();

    private final Semaphore wakeUps = new Semaphore(0);

    LeaderCrashDetector(Supplier<Topology> topology, RaftNodeProperties.Election election) {
        this.topology = topology;
        this.missedHeartbeatMillis = RatisSettings.missedHeartbeat(election).toMillis();
        this.staggerMillis = election.timeoutMin().toMillis() / 2;
    }

    /** Notes that entries or a heartbeat have arrived for a group. */
    void onAppend(int group) {
        streamEnds.remove(group);
    }

    /** Notes that a stream of entries or heartbeats has ended, and triggers a check. */
    void onStreamEnd(int group) {
        streamEnds.putIfAbsent(group, System.nanoTime());
        wakeUps.release();
    }

    /** Waits until a stream ends or the next periodic check is due, and then checks the leaders of the groups. */
    void checkWhenDue(Collection<GroupLog> groups) {
        try {
            if (wakeUps.tryAcquire(CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                wakeUps.drainPermits();
            }
            check(groups);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Makes at most one connection attempt for each node. */
    private void check(Collection<GroupLog> groups) {
        Topology current = topology.get();
        Map<Topology.Peer, Boolean> crashed = new HashMap<>();
        for (GroupLog log : groups) {
            RaftServer.Division division = log.division();
            // A replica that is being added or removed must not start an election (E9).
            if (division == null
                    || !current.isEstablished(log.group())
                    || current.placement(log.group()).isChanging(current.self())) {
                continue;
            }
            RaftPeerId leader = division.getInfo().getLeaderId();
            if (leader != null && isOverdue(division, leader, log.group().number())) {
                current.peer(ClusterNode.nodeOf(leader.toString()))
                        .filter(peer -> crashed.computeIfAbsent(peer, LeaderCrashDetector::refusesConnections))
                        .filter(peer -> majorityConfirms(division, leader))
                        .ifPresent(peer -> log.gate()
                                .tryRun(
                                        division.getRaftLog(),
                                        () -> startElection(
                                                division, leader, log.group().number())));
            }
        }
    }

    private boolean isOverdue(RaftServer.Division division, RaftPeerId leader, int group) {
        if (!division.getInfo().isFollower()) {
            return false;
        }
        long suspected = suspectedMillis(division, group);
        if (suspected < 0) {
            return false;
        }
        List<String> candidates = division.getRaftConf().getCurrentPeers().stream()
                .map(RaftPeer::getId)
                .filter(replica -> !replica.equals(leader))
                .map(RaftPeerId::toString)
                .sorted()
                .toList();
        int position = candidates.indexOf(division.getId().toString());
        // In a group of two, the remaining replica has no majority. The group number spreads the new leaders.
        return position >= 0
                && candidates.size() > 1
                && suspected >= staggerMillis * ((position + group) % candidates.size());
    }

    /** Returns for how long the leader has been suspected, or a negative number if it is not. */
    private long suspectedMillis(RaftServer.Division division, int group) {
        Long ended = streamEnds.get(group);
        return Math.max(
                silenceMillis(division) - missedHeartbeatMillis,
                ended == null ? -1 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - ended));
    }

    private static long silenceMillis(RaftServer.Division division) {
        try {
            return division.getInfo()
                    .getRoleInfoProto()
                    .getFollowerInfo()
                    .getLeaderInfo()
                    .getLastRpcElapsedTimeMs();
        } catch (IllegalStateException e) {
            return 0; // Ratis throws while the role changes.
        }
    }

    static boolean refusesConnections(Topology.Peer peer) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(peer.host(), peer.port()), CONNECT_TIMEOUT_MILLIS);
            return false;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }

    private static boolean majorityConfirms(RaftServer.Division division, RaftPeerId leader) {
        Collection<RaftPeer> replicas = division.getRaftConf().getCurrentPeers();
        int needed = replicas.size() / 2;
        return replicas.stream()
                        .map(RaftPeer::getId)
                        .filter(replica -> !replica.equals(leader) && !replica.equals(division.getId()))
                        .filter(replica -> confirms(division, replica))
                        .limit(needed)
                        .count()
                == needed;
    }

    /** Returns a request that asks a replica whether it has lost the leader of a term. */
    static RequestVoteRequestProto poll(RaftServer.Division division, RaftPeerId replica, long term) {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(header(division, division.getId(), replica).setCallId(POLL))
                .setCandidateTerm(term)
                .setPreVote(true)
                .build();
    }

    private static boolean confirms(RaftServer.Division division, RaftPeerId replica) {
        try {
            return division.getRaftServer()
                    .getServerRpc()
                    .requestVote(poll(division, replica, division.getInfo().getCurrentTerm()))
                    .getServerReply()
                    .getSuccess();
        } catch (IOException | RuntimeException e) {
            LOG.debug("Failed to ask a replica about the leader: replica={}", replica, e);
            return false;
        }
    }

    static boolean isPoll(RequestVoteRequestProto request) {
        return request.getPreVote() && request.getServerRequest().getCallId() == POLL;
    }

    /** Confirms another follower's suspicion if this replica has lost the same term's leader, or is refused by it too. */
    RequestVoteReplyProto answerPoll(RequestVoteRequestProto poll, RaftServer.Division division) {
        RaftPeerId leader = division.getInfo().getLeaderId();
        boolean confirmed = poll.getCandidateTerm() == division.getInfo().getCurrentTerm()
                && (leader == null
                        || topology.get()
                                .peer(ClusterNode.nodeOf(leader.toString()))
                                .filter(LeaderCrashDetector::refusesConnections)
                                .isPresent());
        return RequestVoteReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(confirmed))
                .build();
    }

    private static RaftRpcRequestProto.Builder header(RaftServer.Division division, RaftPeerId from, RaftPeerId to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(from.toByteString())
                .setReplyId(to.toByteString())
                .setRaftGroupId(RaftGroupIdProto.newBuilder()
                        .setId(division.getMemberId().getGroupId().toByteString()));
    }

    /** Sends this replica the request with which a leader transfers leadership. Ratis ignores it if the term is over. */
    private static void startElection(RaftServer.Division division, RaftPeerId leader, int group) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        if (last == null) {
            return;
        }
        var request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header(division, leader, division.getId()))
                .setLeaderLastEntry(last.toProto())
                .build();
        try {
            if (last.getTerm() == division.getInfo().getCurrentTerm()
                    && division.getRaftServer()
                            .startLeaderElection(request)
                            .getServerReply()
                            .getSuccess()) {
                LOG.info(
                        "Starting an election, because the leader refuses connections: group={} leader={}",
                        group,
                        leader);
            }
        } catch (IOException e) {
            LOG.debug("Failed to start an election: group={}", group, e);
        }
    }
}
