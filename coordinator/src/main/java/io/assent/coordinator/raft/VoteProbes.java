package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.PeerProbes;
import io.assent.protocol.state.ClusterNode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;

/**
 * Schedules a {@link VoteProbe} for each node that votes in one of this node's groups. A node is probed once, however
 * many groups it shares, and at most one probe of it runs at a time.
 */
public final class VoteProbes implements PeerProbes {

    /** The pause after a successful probe. Any other probe is repeated at the next opportunity. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(14);

    /** How long a result remains valid after the next probe has become due. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A result, and the {@link System#nanoTime} at which the next probe is due. */
    private record Entry(Result result, long dueAt) {}

    private final RaftNode node;
    private final Map<String, Entry> entries = new ConcurrentHashMap<>();
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    public VoteProbes(RaftNode node) {
        this.node = node;
    }

    @Override
    public void startDue() {
        Map<String, VoteProbe> probes = probes();
        entries.keySet().retainAll(probes.keySet());
        probes.forEach((peer, probe) -> {
            Entry last = entries.get(peer);
            if ((last == null || System.nanoTime() - last.dueAt() >= 0) && running.add(peer)) {
                // A name lookup would block the carrier of a virtual thread.
                Thread.ofPlatform().name("assent-probe-" + peer).daemon().start(() -> run(peer, probe));
            }
        });
    }

    /** Returns a probe for each other voter, through the first group that it shares with this node. */
    Map<String, VoteProbe> probes() {
        Map<String, VoteProbe> probes = new HashMap<>();
        for (Log hosted : node.established()) {
            GroupLog log = (GroupLog) hosted;
            RaftServer.Division division = log.division();
            if (division == null || log.isClosed() || division.getRaftConf().getPeer(division.getId()) == null) {
                continue;
            }
            for (RaftPeer voter : division.getRaftConf().getCurrentPeers()) {
                if (!voter.getId().equals(division.getId())) {
                    probes.computeIfAbsent(
                            ClusterNode.nodeOf(voter.getId().toString()),
                            peer -> new VoteProbe(node.credentials(), log, division, voter));
                }
            }
        }
        return probes;
    }

    private void run(String peer, VoteProbe probe) {
        try {
            Optional<Result> result = probe.run();
            long dueAt = System.nanoTime() + (result.equals(Optional.of(Result.SUCCESS)) ? PAUSE_NANOS : 0);
            result.ifPresentOrElse(known -> entries.put(peer, new Entry(known, dueAt)), () -> entries.remove(peer));
        } finally {
            running.remove(peer);
        }
    }

    @Override
    public Map<String, Result> results() {
        Map<String, Result> results = new HashMap<>();
        entries.forEach((peer, entry) -> {
            if (System.nanoTime() - entry.dueAt() < GRACE_NANOS) {
                results.put(peer, entry.result());
            }
        });
        return results;
    }
}
