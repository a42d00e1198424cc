package io.assent.coordinator.raft;

import io.assent.coordinator.raft.CommitWatch.Followers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Samples a replica for its {@link CommitWatch}, and gives up the leadership if the watch says so. */
final class StallGuard {

    private static final Logger LOG = LoggerFactory.getLogger(StallGuard.class);

    private final GroupLog replica;
    private final Membership membership;
    private final CommitWatch watch = new CommitWatch();
    private final AtomicLong chunks = new AtomicLong();

    StallGuard(GroupLog replica, Membership membership) {
        this.replica = replica;
        this.membership = membership;
    }

    /** Notes that a follower has stored a chunk of this replica's snapshot. */
    void onChunkStored() {
        chunks.incrementAndGet();
    }

    boolean isStalled() {
        return watch.isStalled();
    }

    /** Takes a sample. Must be called every {@link CommitWatch#SAMPLE_INTERVAL_MILLIS}. */
    void check(RaftServer.Division division, long lastIndex, long batches) {
        RaftLog log = division.getRaftLog();
        var own = new CommitWatch.Sample(lastIndex, log.getFlushIndex(), log.getLastCommittedIndex(), batches);
        int group = replica.group().number();
        switch (watch.sample(own, followersOf(division), division.properties().maxRpcTimeoutMs())) {
            case NONE -> {}
            case TRANSFER_LEADERSHIP -> {
                LOG.warn("Transferring leadership, because this node's disk does not sync the log: group={}", group);
                // Ratis refuses a transfer before the term's first commit, and during a change of members.
                var _ = membership.transferLeadership(replica, any -> true).thenRun(() -> {
                    if (division.getInfo().isLeader()) {
                        var _ = membership.stepDown(replica);
                    }
                });
            }
            case STEP_DOWN -> {
                LOG.warn("Stepping down, because the group commits nothing: group={} progress={}", group, own);
                var _ = membership.stepDown(replica);
            }
        }
    }

    private Followers followersOf(RaftServer.Division division) {
        if (!division.getInfo().isLeader()) {
            return Followers.NONE;
        }
        Map<String, Long> matched = ReplicaStatusReader.followers(division).stream()
                .collect(Collectors.toMap(
                        ReplicaStatusReader.Follower::replica, ReplicaStatusReader.Follower::matchIndex, Math::max));
        List<Long> voters = division.getRaftConf().getCurrentPeers().stream()
                .filter(peer -> !peer.getId().equals(division.getId()))
                .map(peer -> matched.getOrDefault(peer.getId().toString(), RaftLog.INVALID_LOG_INDEX))
                .toList();
        return new Followers(voters, chunks.get());
    }
}
