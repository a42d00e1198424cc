package io.assent.coordinator.raft;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Brings a replica into the only state in which Ratis installs a snapshot correctly: nothing is being written or applied,
 * and the log ends before the snapshot. It runs inside the {@link RequestGate}, before each chunk.
 */
final class SnapshotReceiver {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final GroupLog replica;
    private final RaftServer.Division division;
    private final RaftLog log;
    private final BooleanSupplier abandoned;

    /** Signals that the transfer must start again. */
    static final class RefusedException extends Exception {

        private static final long serialVersionUID = 1L;

        RefusedException(String reason) {
            super(reason);
        }
    }

    SnapshotReceiver(GroupLog replica, BooleanSupplier abandoned) {
        this.replica = replica;
        this.division = Objects.requireNonNull(replica.division());
        this.log = division.getRaftLog();
        this.abandoned = abandoned;
    }

    /** Prepares the replica, and returns the request to pass to Ratis. */
    InstallSnapshotRequestProto prepareFor(InstallSnapshotRequestProto chunk) throws RefusedException {
        if (chunk.getLeaderTerm() < division.getInfo().getCurrentTerm()) {
            return withoutMembers(chunk);
        }
        if (division.getInfo().isLeader()) {
            throw new RefusedException("The replica has yet to step down"); // It may still append.
        }
        // The installation resets the log worker, whatever it is doing.
        await(() -> log.getFlushIndex() >= log.getNextIndex() - 1);
        TermIndex snapshot = TermIndex.valueOf(chunk.getSnapshotChunk().getTermIndex());
        reconcileLog(snapshot);
        if (log.getLastCommittedIndex() >= snapshot.getIndex()) {
            return withoutMembers(chunk);
        }
        // The applying thread and each chunk write the file of the group's members, without a lock.
        await(() -> replica.appliedIndex() >= replica.commitIndex());
        try {
            replica.machine().snapshots().beforeChunk(chunk.getSerializedSize());
        } catch (IOException e) {
            // A later sync could succeed although the data is lost.
            throw new RefusedException("Failed to sync the snapshot: " + e);
        }
        return chunk;
    }

    /**
     * Applies Raft's rule for a log that reaches the snapshot's last entry. If it has that entry, it contains everything
     * in the snapshot, and is committed that far. Otherwise its entries from there on can never commit. Ratis would keep
     * the entries in both cases, and could later send those that the snapshot has replaced to other replicas.
     */
    private void reconcileLog(TermIndex snapshot) throws RefusedException {
        long index = snapshot.getIndex();
        TermIndex own = index > log.getLastCommittedIndex() ? log.getTermIndex(index) : null;
        if (snapshot.equals(own)) {
            await(() ->
                    log.updateCommitIndex(index, snapshot.getTerm(), false) || log.getLastCommittedIndex() >= index);
        } else if (own != null) {
            CompletableFuture<Long> truncation = log.truncate(index);
            await(() -> truncation.state() == CompletableFuture.State.SUCCESS);
        }
    }

    /** Ratis adopts the members in a chunk even if it rejects that chunk, and so could return to outdated ones. */
    private static InstallSnapshotRequestProto withoutMembers(InstallSnapshotRequestProto chunk) {
        return chunk.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    }

    private void await(BooleanSupplier condition) throws RefusedException {
        while (!condition.getAsBoolean()) {
            if (abandoned.getAsBoolean()) {
                throw new RefusedException("The replica is still writing or applying its log");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
