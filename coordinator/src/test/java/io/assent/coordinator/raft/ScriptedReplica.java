package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;

/** Node n1 of three, which starts no election and whose peers are {@linkplain ScriptedPeer scripted}. */
final class ScriptedReplica implements AutoCloseable {

    private final LogCluster cluster;
    private final GroupLog log;
    private final List<ScriptedPeer> peers = new ArrayList<>();

    ScriptedReplica(Path directory) {
        cluster = new LogCluster(directory, 3, 1, ScriptedPeer.NO_ELECTION);
        log = cluster.start(1).log(0);
    }

    static <T> T await(CompletableFuture<T> reply) {
        return reply.orTimeout(LogCluster.MAX_WAIT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    GroupLog log() {
        return log;
    }

    RaftLog raftLog() {
        return log.division().getRaftLog();
    }

    /** Returns the monitor without which the log finishes no sync. */
    Object disk() {
        return log.logObserver();
    }

    ScriptedPeer peer(String name, long term) {
        peers.add(new ScriptedPeer(name, term, cluster.peers().getFirst()));
        return peers.getLast();
    }

    /** Returns an entry that makes the first nodes the members. */
    LogEntryProto members(long term, long index, int count) {
        return ScriptedPeer.members(
                term, index, cluster.peers().subList(0, count).toArray(Topology.Peer[]::new));
    }

    int memberCount() {
        return log.division().getRaftConf().getCurrentPeers().size();
    }

    /** Waits until the log has the entry in memory, and its request has left the gate. */
    void awaitAppended(long index) {
        eventually().until(() -> raftLog().getNextIndex() > index && log.gate().size() == 0);
    }

    /** Waits until a request has been answered, or this many wait at the gate. */
    void awaitArrival(CompletableFuture<?> reply, int waiting) {
        eventually().until(() -> reply.isDone() || log.gate().size() >= waiting);
    }

    @Override
    public void close() {
        peers.forEach(ScriptedPeer::close);
        cluster.close();
    }
}
