package io.assent.coordinator.raft;

import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Ratis state machine that applies a group's log to its {@link GroupState}. It behaves identically on every
 * replica, both live and during replay.
 *
 * <p>Ratis applies entries on a single thread, and only that thread changes the state and its last term. Applying never
 * throws to Ratis, because that would close the group on every replica. If an entry cannot be applied, the state is
 * frozen and the process terminates, so that no response is based on a state that skipped an entry.
 */
final class GroupStateMachine extends BaseStateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);
    private static final CompletableFuture<Message> APPLIED = CompletableFuture.completedFuture(Message.EMPTY);
    private static final long SNAPSHOT_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Hooks hooks;
    private final SnapshotStore snapshots = new SnapshotStore();
    private final Object installLock = new Object();
    private volatile GroupState state;
    private volatile boolean frozen;
    /** Whether the leader's first entry of its term is being applied. Confined to the applying thread. */
    private boolean leaderReadyPending;
    /** The earliest {@link System#nanoTime} for the next snapshot attempt, or 0. Confined to the applying thread. */
    private long snapshotRetryAt;

    /** Callbacks to the group, invoked on Ratis threads. Implementations must not block or throw. */
    interface Hooks {

        /** Returns the pending batch behind an append request, or null if the request is not one of this process's. */
        @Nullable
        PendingBatch findPendingBatch(RaftClientRequest request);

        /** Called when an entry has been applied. The results are in record order. */
        void onApplied(LogEntry entry, TermIndex position, List<ApplyResult> results);

        /** Called when this replica is the leader and has applied its first entry of the term. */
        void onLeaderReady(long term);

        /** Called when this replica is not the leader. */
        void onNotLeader();

        /** Called when an entry cannot be applied. */
        void onApplyFailed(TermIndex position, Throwable cause);

        /** Called when the log cannot be written or read. */
        void onLogFailed(@Nullable Throwable cause);

        /** Called when Ratis has closed the group. */
        void onClosed();
    }

    GroupStateMachine(int group, Hooks hooks) {
        this.state = new GroupState(group);
        this.hooks = hooks;
    }

    GroupState state() {
        return state;
    }

    // Lifecycle

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        getLifeCycle()
                .startAndTransition(
                        () -> {
                            super.initialize(server, groupId, storage);
                            snapshots.open(storage);
                            SingleFileSnapshotInfo latest = snapshots.latest();
                            if (latest != null) {
                                load(latest);
                            }
                        },
                        IOException.class);
    }

    private void load(SingleFileSnapshotInfo snapshot) throws IOException {
        GroupState loaded = snapshots.read(snapshot);
        if (loaded.group() != state.group()) {
            throw new IOException("The snapshot " + snapshot.getFile() + " belongs to group " + loaded.group()
                    + ", not " + state.group());
        }
        state = loaded;
        setLastAppliedTermIndex(snapshot.getTermIndex());
    }

    /** Syncs a received snapshot to disk and moves to PAUSED. Called before Ratis moves the files into place. */
    @Override
    public void pause() {
        synchronized (installLock) {
            if (getLifeCycleState() == LifeCycle.State.PAUSED) {
                return;
            }
            try {
                snapshots.syncReceived();
            } catch (IOException e) {
                // Ratis does not expect this call to fail, but must not discard the log for an unsynced snapshot.
                hooks.onLogFailed(e);
                throw new IllegalStateException("Failed to sync the received snapshot to disk", e);
            }
            getLifeCycle().transition(LifeCycle.State.PAUSING);
            getLifeCycle().transition(LifeCycle.State.PAUSED);
        }
    }

    /** Loads an installed snapshot and moves to RUNNING. Called on the applying thread once the files are in place. */
    @Override
    public void reinitialize() throws IOException {
        synchronized (installLock) {
            SingleFileSnapshotInfo installed = snapshots.latestInstalled();
            if (installed == null) {
                throw new IOException("The installed snapshot is missing");
            }
            getLifeCycle().startAndTransition(() -> load(installed), IOException.class);
            LOG.info("Installed the leader's snapshot: group={} position={}", state.group(), installed.getTermIndex());
        }
    }

    @Override
    public void close() {
        getLifeCycle().checkStateAndClose();
        hooks.onClosed();
    }

    // Appending

    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        PendingBatch batch = hooks.findPendingBatch(request);
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setStateMachineContext(batch)
                .build();
        if (batch == null) {
            context.setException(new IOException("Only the leader's own process may append to the log"));
        }
        return context;
    }

    /**
     * Marks the batch as appended, or rejects it if it has been abandoned. Ratis calls this serially and under its
     * locks, just before the append. From then on only the log determines the batch's result.
     */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext context) throws IOException {
        if (!(context.getStateMachineContext() instanceof PendingBatch batch) || !batch.markAppended()) {
            throw new StateMachineException("The batch was abandoned before it was appended", false);
        }
        return context;
    }

    // Applying

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext context) {
        LogEntryProto entry = context.getLogEntry();
        TermIndex position = TermIndex.valueOf(entry);
        if (!frozen) {
            try {
                apply(entry.getStateMachineLogEntry().getLogData().toByteArray(), position);
            } catch (RuntimeException | Error e) {
                frozen = true;
                hooks.onApplyFailed(position, e);
            }
        }
        return APPLIED;
    }

    private void apply(byte[] content, TermIndex position) {
        LogEntry entry = LogEntry.ofBytes(content);
        GroupState current = state;
        long authorTerm = entry.term() == LogEntry.NO_TERM ? position.getTerm() : entry.term();
        List<ApplyResult> results = current.apply(entry.records(), authorTerm, position.getTerm());
        updateLastAppliedTermIndex(position);
        hooks.onApplied(entry, position, Collections.unmodifiableList(results));
    }

    /** Advances the state past an internal Ratis entry. Also called on the applying thread. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (frozen) {
            return;
        }
        state.advance(term);
        updateLastAppliedTermIndex(term, index);
        if (leaderReadyPending) {
            leaderReadyPending = false;
            hooks.onLeaderReady(term);
        }
    }

    /**
     * Defers the readiness callback to {@link #notifyTermIndexUpdated}, which follows for the same entry and provides
     * its term.
     */
    @Override
    public void notifyLeaderReady() {
        leaderReadyPending = true;
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pendingEntries) {
        hooks.onNotLeader();
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId newLeader) {
        if (!self.getPeerId().equals(newLeader)) {
            hooks.onNotLeader();
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
        hooks.onLogFailed(cause);
    }

    // Snapshots

    /**
     * Takes a snapshot. Runs on the applying thread, so the state cannot change meanwhile.
     *
     * @return the index of the snapshot's last entry, or -1 if no snapshot could be taken
     */
    @Override
    public long takeSnapshot() {
        TermIndex position = getLastAppliedTermIndex();
        if (frozen || !getLifeCycleState().isRunning() || position.getIndex() < 0 || mustWaitForSnapshot()) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        SingleFileSnapshotInfo latest = snapshots.latest();
        if (latest != null && latest.getIndex() >= position.getIndex()) {
            return latest.getIndex();
        }
        try {
            snapshots.write(state, position);
            snapshotRetryAt = 0;
            return position.getIndex();
        } catch (IOException | RuntimeException e) {
            snapshotRetryAt = System.nanoTime() + SNAPSHOT_RETRY_NANOS;
            LOG.error("Failed to take a snapshot, will retry later: group={} position={}", state.group(), position, e);
            return RaftLog.INVALID_LOG_INDEX;
        }
    }

    /** Returns the newest snapshot on disk, or null if there is none. */
    @Nullable
    SingleFileSnapshotInfo latestSnapshot() {
        return snapshots.latest();
    }

    private boolean mustWaitForSnapshot() {
        return snapshotRetryAt != 0 && System.nanoTime() - snapshotRetryAt < 0;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots.ratisStorage();
    }
}
