package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.store.DamagedFileException;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.RetainedFacts;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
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
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;

/**
 * The Ratis state machine that applies a group's log to its {@link GroupState}. It behaves identically on every
 * replica, both live and during replay.
 *
 * <p>Ratis applies entries on a single thread, and only that thread changes the state and its last term. Applying never
 * throws to Ratis, because that would close the group on every replica. If an entry cannot be applied, the state is
 * frozen and the process terminates, so that no response is based on a state that skipped an entry.
 */
final class GroupStateMachine extends BaseStateMachine implements SnapshotWriter.Source {

    private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);
    private static final CompletableFuture<Message> APPLIED = CompletableFuture.completedFuture(Message.EMPTY);

    /** The remedy for a damaged snapshot or store. */
    static final String DAMAGED_STORE =
            "If the data is damaged and this is the only node, restore a backup. Otherwise: "
                    + StartupRefusedException.JOIN_ANEW;

    private final Hooks hooks;
    private final StoreSettings settings;
    private final Object installLock = new Object();

    /** Held while an entry is applied, so that a snapshot can capture the state between two entries. */
    private final Object applyLock = new Object();

    private volatile @Nullable SnapshotStore snapshots;
    private volatile @Nullable SnapshotWriter writer;
    private volatile GroupState state;
    private volatile boolean frozen;

    /** Whether an entry failed after it may have changed the state. Guarded by {@code applyLock}. */
    private boolean partlyApplied;
    /** Whether the leader's first entry of its term is being applied. Confined to the applying thread. */
    private boolean leaderReadyPending;
    /** The number of stores that have been loaded. Each gets a working directory of its own. */
    private int loads;

    /** Callbacks to the group, invoked on Ratis threads. Implementations must not block or throw. */
    interface Hooks {

        /** Returns the pending batch behind an append request, or null if the request is not one of this process's. */
        @Nullable
        PendingBatch findPendingBatch(RaftClientRequest request);

        /** Called when an entry has been applied. The results are in record order. */
        void onApplied(LogEntry entry, TermIndex position, List<ApplyResult> results);

        /** Called when an entry of Ratis itself, such as a change of members, has been applied. */
        default void onInternalEntryApplied(long index) {}

        /** Called when this replica is the leader and has applied its first entry of the term. */
        void onLeaderReady(long term);

        /** Called when this replica is not the leader. */
        void onNotLeader();

        /** Called when this replica learns that another one is the leader. */
        default void onOtherLeader() {
            onNotLeader();
        }

        /** Called when an entry cannot be applied. */
        void onApplyFailed(TermIndex position, Throwable cause);

        /** Called when the log cannot be written or read. */
        void onLogFailed(@Nullable Throwable cause);

        /** Called when the store of outcomes and keys cannot be written or read. */
        void onStoreFailed(Throwable cause);

        /** Called when Ratis has closed the group. */
        void onClosed();

        /** Called once the latest snapshot is loaded and before Ratis reads the log. May block, and refuse the start. */
        default void beforeLogOpens() throws IOException {}

        /** Returns the object that Ratis notifies when it syncs or truncates the log. */
        default DataApi logObserver() {
            return DataApi.DEFAULT;
        }

        /** Called when Ratis has stored the group's members. */
        default void onMembersStored() {}
    }

    GroupStateMachine(int group, Hooks hooks, StoreSettings settings) {
        this.settings = settings;
        this.state = new GroupState(group);
        this.hooks = hooks;
    }

    GroupState state() {
        return state;
    }

    // Lifecycle

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        try {
            getLifeCycle()
                    .startAndTransition(
                            () -> {
                                super.initialize(server, groupId, storage);
                                open(new SnapshotStore(
                                        storage.getStorageDir().getRoot().toPath()));
                            },
                            IOException.class);
            hooks.beforeLogOpens();
        } catch (IOException | RuntimeException e) {
            storage.close(); // Ratis would keep the directory of a group that fails to start locked.
            throw e;
        }
    }

    @Override
    public DataApi data() {
        return hooks.logObserver();
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        hooks.onMembersStored();
    }

    private void open(SnapshotStore opened) {
        try {
            opened.open();
            snapshots = opened;
            FileSystemUtils.deleteRecursively(workingDirectory());
            writer = new SnapshotWriter(load(opened.getLatestSnapshot()), this, opened, settings);
        } catch (AccessDeniedException e) {
            throw LockedDirectory.unusable(opened.directory(), e);
        } catch (IOException | RetainedFacts.UnavailableException e) {
            throw new StartupRefusedException(
                    "The latest snapshot in " + opened.directory() + " cannot be loaded: " + e.getMessage() + ".",
                    "If the disk is full or a volume is not mounted, correct that. " + DAMAGED_STORE,
                    e);
        }
    }

    private Path workingDirectory() {
        return settings.directory().resolve(Integer.toString(state.group()));
    }

    private GroupStore load(@Nullable Snapshot snapshot) throws IOException {
        Path directory = workingDirectory().resolve(Integer.toString(loads++));
        GroupStore loaded = GroupStore.load(state.group(), snapshot, directory, settings.forDisk(this::onStoreFailed));
        if (loaded.state().group() != state.group()) {
            loaded.close();
            throw new IOException("it belongs to group " + loaded.state().group() + ", not " + state.group());
        }
        state = loaded.state();
        if (snapshot != null) {
            setLastAppliedTermIndex(snapshot.getTermIndex());
        }
        return loaded;
    }

    /** Syncs a received snapshot to disk and moves to PAUSED. Called before Ratis moves the files into place. */
    @Override
    public void pause() {
        synchronized (installLock) {
            try {
                snapshots().beginInstallation();
            } catch (IOException e) {
                // Ratis does not expect this call to fail, but must not discard the log for an unsynced snapshot.
                hooks.onLogFailed(e);
                throw new IllegalStateException("Failed to sync the received snapshot to disk", e);
            }
            if (getLifeCycleState() != LifeCycle.State.PAUSED) {
                getLifeCycle().transition(LifeCycle.State.PAUSING);
                getLifeCycle().transition(LifeCycle.State.PAUSED);
            }
        }
    }

    /** Loads an installed snapshot and moves to RUNNING. Called on the applying thread once the files are in place. */
    @Override
    public void reinitialize() throws IOException {
        synchronized (installLock) {
            getLifeCycle()
                    .startAndTransition(
                            () -> writer().replace(() -> load(snapshots().finishInstallation())), IOException.class);
            LOG.info("Installed the leader's snapshot: group={} position={}", state.group(), getLastAppliedTermIndex());
        }
    }

    @Override
    public void close() {
        SnapshotWriter current = writer;
        if (current != null && settings.snapshot().onStop()) {
            try {
                current.takeNow();
            } catch (IOException | RuntimeException e) {
                LOG.warn("Failed to take a snapshot during shutdown: group={}", state.group(), e);
            }
        }
        getLifeCycle().checkStateAndClose();
        hooks.onClosed();
        closeStore();
    }

    /** Releases the store, even if Ratis has not finished opening the group. */
    void closeStore() {
        SnapshotWriter current = writer;
        if (current != null) {
            current.close();
        }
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
                SnapshotWriter current = writer;
                if (current != null) {
                    current.afterEntry();
                }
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
        List<ApplyResult> results;
        synchronized (applyLock) {
            partlyApplied = true;
            results = current.apply(entry.records(), authorTerm, position.getTerm());
            updateLastAppliedTermIndex(position);
            partlyApplied = false;
        }
        hooks.onApplied(entry, position, Collections.unmodifiableList(results));
    }

    /** Advances the state past an internal Ratis entry. Also called on the applying thread. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (frozen) {
            return;
        }
        synchronized (applyLock) {
            state.advance(term);
            updateLastAppliedTermIndex(term, index);
        }
        hooks.onInternalEntryApplied(index);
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
            hooks.onOtherLeader();
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
        hooks.onLogFailed(cause);
    }

    // Snapshots

    @Override
    public GroupStore.@Nullable Capture capture(GroupStore store) {
        synchronized (applyLock) {
            return partlyApplied || !getLifeCycleState().isRunning() ? null : store.capture(getLastAppliedTermIndex());
        }
    }

    @Override
    public long appliedIndex() {
        return getLastAppliedTermIndex().getIndex();
    }

    @Override
    public long replicatedIndex() throws IOException {
        return division().getCommitInfos().stream()
                .mapToLong(CommitInfoProto::getCommitIndex)
                .min()
                .orElse(RaftLog.INVALID_LOG_INDEX);
    }

    @Override
    public void purgeLog(long index) throws IOException {
        var _ = division().getRaftLog().purge(index);
    }

    private RaftServer.Division division() throws IOException {
        return getServer().join().getDivision(getGroupId());
    }

    @Override
    public void onStoreFailed(Throwable cause) {
        // A failure during startup is reported by the exception that follows.
        if (writer != null) {
            hooks.onStoreFailed(cause);
        }
    }

    /**
     * Stops the node, so that another one leads and sends its snapshot. An only replica tries a new snapshot instead,
     * unless the damage also affects its store.
     */
    @Override
    public void onSnapshotDamaged(IOException cause) {
        boolean shared = cause instanceof DamagedFileException damage && damage.isSharedWithStore();
        try {
            if (shared || division().getRaftConf().getCurrentPeers().size() > 1) {
                onStoreFailed(cause);
            } else {
                writer().replaceDamaged(cause);
            }
        } catch (IOException e) {
            LOG.debug("The group of a damaged snapshot has closed: group={}", state.group(), e);
        }
    }

    /** Opens a backup that includes at least the given, applied entry. Blocks while the snapshot is written. */
    Backups.Backup backUp(long index) throws IOException {
        return writer().backUp(index);
    }

    void takeSnapshotNow() throws IOException {
        writer().takeNow();
    }

    /** Starts a checkpoint in the background, which frees log segments and expired facts. */
    void requestCheckpoint() {
        writer().requestCheckpoint();
    }

    boolean isStoreBacklogged() {
        return Optional.ofNullable(writer).filter(SnapshotWriter::isBacklogged).isPresent();
    }

    Optional<String> snapshotFailure() {
        return Optional.ofNullable(writer).flatMap(SnapshotWriter::failure);
    }

    /** Returns the size of the store on disk in bytes, or 0 if it is not open. */
    long storeSize() {
        SnapshotWriter current = writer;
        return current == null || !getLifeCycleState().isRunning()
                ? 0
                : current.store().size();
    }

    SnapshotStore snapshots() {
        return Objects.requireNonNull(snapshots, "The group is not open");
    }

    private SnapshotWriter writer() {
        return Objects.requireNonNull(writer, "The group is not open");
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        SnapshotStore current = snapshots;
        return current != null ? current : super.getStateMachineStorage();
    }
}
