package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Worker;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.health.contributor.Status;
import org.springframework.util.FileSystemUtils;

/**
 * Implements {@link Log} for one group on top of a Ratis division. It connects the division and its state machine to
 * the {@link BatchSubmitter}, the {@link LogNotifier} and the {@link DurableIndexes}, and reports the replica's status.
 */
final class GroupLog implements Log, GroupStateMachine.Hooks, BatchSubmitter.Engine {

    private static final Logger LOG = LoggerFactory.getLogger(GroupLog.class);

    private volatile Topology.Group group;
    private final RaftPeerId self;
    private final RaftGroupId id;
    private final RaftNode node;
    private final Membership membership;
    private final GroupStateMachine machine;
    private final BatchSubmitter submitter;
    private final LogMetrics metrics;
    private final ClientId client = ClientId.randomId();
    private final StalenessEstimator freshness = new StalenessEstimator();
    private final LogNotifier notifier = new LogNotifier();
    private final DurableIndexes indexes;
    private final RequestGate gate;
    private final StallGuard stallGuard;

    private volatile @Nullable GroupFiles files;
    private volatile @Nullable ChangingReplica changing;
    private volatile RaftServer.@Nullable Division division;
    private volatile boolean accepting = true;
    private volatile boolean caughtUp;
    private final CatchUpTracker progress = new CatchUpTracker();

    /** The index of the last entry at the latest check. Asking Ratis takes the log's lock. */
    private volatile long appendedIndex = -1;

    /** Creates the log of a group. Fatal failures are reported to {@code node}. */
    GroupLog(
            Topology.Group group,
            LogEntry.Origin origin,
            RaftNodeProperties.Append limits,
            RaftNode node,
            Membership membership,
            MeterRegistry meters) {
        this.group = group;
        this.self = RaftPeerId.valueOf(origin.node());
        this.id = GroupIds.idOf(group.number());
        this.node = node;
        this.membership = membership;
        this.indexes = new DurableIndexes(group.number());
        this.gate = new RequestGate(indexes.watermark());
        this.stallGuard = new StallGuard(this, membership);
        this.machine = new GroupStateMachine(group.number(), this, node.storeSettings());
        String number = Integer.toString(group.number());
        this.submitter = new BatchSubmitter(number, origin, limits.pendingBatches(), this, notifier::reportVerdict);
        this.metrics = new LogMetrics(this, submitter, meters);
    }

    Topology.Group group() {
        return group;
    }

    /** Updates the nodes that host the group. */
    void place(Topology.Group placed) {
        group = placed;
    }

    /** Returns whether Ratis has closed the group, as it does with a replica that is not a member. */
    boolean isClosed() {
        RaftServer.Division current = division;
        return current != null && !current.getInfo().isAlive();
    }

    @Override
    public boolean isAlone() {
        return group.nodes().size() == 1;
    }

    RaftGroupId id() {
        return id;
    }

    GroupStateMachine machine() {
        return machine;
    }

    RequestGate gate() {
        return gate;
    }

    StallGuard stallGuard() {
        return stallGuard;
    }

    RaftServer.@Nullable Division division() {
        return division;
    }

    /** Sets the location of the group's files. Called before Ratis opens the group. */
    void useFiles(GroupFiles groupFiles) {
        files = groupFiles;
        changing = new ChangingReplica(groupFiles);
    }

    private GroupFiles files() {
        return Objects.requireNonNull(files, "The group has no files yet");
    }

    /** Closes the files that Ratis does not own. Called once Ratis has stopped writing the log. */
    void closeFiles() {
        syncCommitRecord();
        indexes.close();
    }

    /** Starts accepting batches. Called once Ratis is running the group. */
    void open(RaftServer.Division opened, Thread.UncaughtExceptionHandler crashHandler) {
        indexes.restoreCommitIndex(opened);
        division = opened;
        guardChange(opened);
        submitter.start(crashHandler);
        notifier.verify(opened);
    }

    private void guardChange(RaftServer.Division current) {
        GroupPlacement placement = node.topology().placement(group);
        try {
            Objects.requireNonNull(changing)
                    .check(current, placement.isChanging(node.topology().self()) ? placement.change() : null, state());
        } catch (IOException e) {
            // The directory is gone if the replica has just been removed.
            LOG.debug("Failed to update the guard of a changing replica, will retry: group={}", group.number(), e);
        }
    }

    /** Sets whether this replica accepts batches while it is the leader. */
    void setAccepting(boolean accept) {
        accepting = accept;
    }

    /** Performs the periodic checks for which Ratis has no callback: append timeouts, leadership and progress. */
    void runChecks(long appendTimeoutNanos) {
        submitter.abandonOlderThan(appendTimeoutNanos);
        RaftServer.Division current = division;
        if (current == null || !current.getInfo().isAlive()) {
            return;
        }
        guardChange(current);
        notifier.verify(current);
        appendedIndex = lastIndex(current);
        freshness.sample(appendedIndex);
        TermIndex applied = machine.getLastAppliedTermIndex();
        long committed = current.getRaftLog().getLastCommittedIndex();
        boolean followsLeader = current.getInfo().getLeaderId() != null
                && applied.getTerm() == current.getInfo().getCurrentTerm();
        caughtUp = progress.sample(applied.getIndex(), committed, followsLeader);
        stallGuard.check(current, appendedIndex, submitter.count());
    }

    @Override
    public boolean canCommit() {
        Leadership current = leadership();
        return current.leader() != null
                && machine.getLastAppliedTermIndex().getTerm() == current.term()
                && !stallGuard.isStalled();
    }

    @Override
    public List<Worker> workers() {
        RaftServer.Division current = division;
        // The state machine does not run while it loads a snapshot, which can take minutes.
        if (current == null
                || !current.getInfo().isAlive()
                || !machine.getLifeCycleState().isRunning()) {
            return List.of();
        }
        long flushed = current.getRaftLog().getFlushIndex();
        long applied = appliedIndex();
        return List.of(
                submitter.worker(),
                new Worker("log writer", flushed, flushed < appendedIndex),
                new Worker("state machine", applied, applied < commitIndex()));
    }

    /** Closes the group in a server that keeps running, and optionally deletes its data. */
    void remove(RaftServer server, boolean delete, Duration timeout) throws IOException {
        close();
        var request = GroupManagementRequest.newRemove(ClientId.randomId(), self, 0, id, false, false);
        // Ratis closes the group on the calling thread, and can wait forever for one of its own.
        Optional<Throwable> failure = RatisCall.failureOf(
                        Thread.ofPlatform().name("assent-log-close").daemon()::start, () -> {
                            stopCacheEviction();
                            return server.groupManagementAsync(request);
                        })
                .completeOnTimeout(Optional.of(new TimeoutException()), timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        if (failure.filter(TimeoutException.class::isInstance).isPresent()) {
            node.fail("Group " + group.number() + " has not closed within " + timeout + ". Restart the node.", null);
        }
        if (failure.isPresent()) {
            throw new IOException("Failed to close group " + group.number(), failure.get());
        }
        machine.closeStore();
        closeFiles();
        if (delete) {
            FileSystemUtils.deleteRecursively(files().directory());
        }
    }

    /** Must precede the close, in which Ratis waits for that thread while it holds the lock that the thread needs. */
    void stopCacheEviction() {
        RaftServer.Division current = division;
        if (current != null) {
            RatisInternals.stopCacheEviction(current.getRaftLog());
        }
    }

    /** Stops accepting batches, abandons those in flight and reports the loss of leadership. */
    void close() {
        accepting = false;
        submitter.close();
        notifier.reportLost();
    }

    @Override
    public void append(BatchId batch, long term, List<LogRecord> records) {
        submitter.append(batch, term, records);
    }

    @Override
    public void listen(Listener newListener) {
        notifier.listen(newListener);
    }

    @Override
    public GroupState state() {
        return machine.state();
    }

    @Override
    public long appliedIndex() {
        return machine.getLastAppliedTermIndex().getIndex();
    }

    @Override
    public long staleMillis() {
        TermIndex applied = machine.getLastAppliedTermIndex();
        Leadership current = leadership();
        return current.leader() == null || current.term() != applied.getTerm()
                ? StalenessEstimator.UNKNOWN
                : freshness.millisSince(applied.getIndex());
    }

    @Override
    public Leadership leadership() {
        RaftServer.Division current = division;
        if (current == null) {
            return new Leadership(0, null, false);
        }
        RaftPeerId leader = current.getInfo().getLeaderId();
        long term = current.getInfo().getCurrentTerm();
        return new Leadership(
                term, leader == null ? null : ClusterNode.nodeOf(leader.toString()), notifier.isReadyLeaderIn(term));
    }

    @Override
    public String replica() {
        return self.toString();
    }

    @Override
    public CompletionStage<?> handOver(Predicate<String> eligible) {
        return (isAlone() || membership.isChangeStalled(this)) && eligible.test(replica())
                ? membership.stepDown(this)
                : membership.transferLeadership(this, eligible);
    }

    @Override
    public CompletionStage<Members> settle(String nodeId, @Nullable String replica) {
        return membership.reconcile(this, nodeId, replica);
    }

    /** Returns whether this replica knows that it is a member of the group, and that its admission is committed. */
    boolean isMember() {
        RaftServer.Division current = division;
        return current != null && Membership.isAdmitted(current, files().membership());
    }

    @Override
    public Status status() {
        GroupPlacement placement = node.topology().placement(group);
        List<Replica> replicas = ReplicaStatusReader.of(group, self.toString(), division).stream()
                .filter(replica -> replica.id() != null || !placement.isChanging(replica.node()))
                .toList();
        return new Status(leadership(), caughtUp, accepting && node.hasDiskRoom(), replicas);
    }

    @Override
    public long commitIndex() {
        RaftServer.Division current = division;
        return current == null ? appliedIndex() : current.getRaftLog().getLastCommittedIndex();
    }

    @Override
    public Optional<String> snapshotFailure() {
        return machine.snapshotFailure();
    }

    @Override
    public boolean isStoreBacklogged() {
        return machine.isStoreBacklogged();
    }

    CatchUpTracker progress() {
        return progress;
    }

    /** Returns the group's incarnation, which identifies its cluster, or 0 if this replica does not know it yet. */
    long incarnation() {
        LogRecord.Founded founded = state().founded();
        return founded != null
                ? founded.incarnation()
                : commitRecord().map(CommitRecord::incarnation).orElse(0L);
    }

    Optional<CommitRecord> commitRecord() {
        return indexes.commitRecord();
    }

    void syncCommitRecord() {
        commitRecord().ifPresent(record -> record.sync(incarnation()));
    }

    private static long lastIndex(RaftServer.Division division) {
        return Math.max(
                division.getRaftLog().getNextIndex() - 1, division.getRaftLog().getLastCommittedIndex());
    }

    /** Submits an entry directly to the division. Going through the server would wait for a thread of its pool. */
    @Override
    public CompletableFuture<RaftClientReply> submit(long number, byte[] entry) throws IOException {
        if (!(division instanceof RaftClientAsynchronousProtocol current)) {
            throw new IOException("The group is not open");
        }
        return current.submitClientRequestAsync(RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(self)
                .setGroupId(id)
                .setCallId(number)
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
                .setType(RaftClientRequest.writeRequestType())
                .build());
    }

    @Override
    public boolean isOpen() {
        return accepting && division != null;
    }

    // State machine callbacks

    @Override
    public void beforeLogOpens() throws IOException {
        SnapshotInfo snapshot = machine.getLatestSnapshot();
        long nextIndex = files().recover(replica(), snapshot == null ? null : snapshot.getTermIndex());
        indexes.open(files().directory(), nextIndex);
        files().syncPath();
    }

    @Override
    public StateMachine.DataApi logObserver() {
        return indexes.watermark();
    }

    @Override
    public void onMembersStored() {
        try {
            files().membership().sync();
        } catch (IOException e) {
            onLogFailed(e);
        }
    }

    @Override
    public @Nullable PendingBatch findPendingBatch(RaftClientRequest request) {
        return request.getClientId().equals(client) ? submitter.findPending(request.getCallId()) : null;
    }

    @Override
    public void onApplied(LogEntry entry, TermIndex position, List<ApplyResult> results) {
        indexes.recordApplied(position.getIndex());
        PendingBatch batch = submitter.completeApplied(entry);
        if (batch != null) {
            metrics.applied(batch);
            notifier.reportApplied(batch.id(), position, results);
        }
    }

    @Override
    public void onInternalEntryApplied(long index) {
        indexes.recordApplied(index);
    }

    @Override
    public void onLeaderReady(long term) {
        notifier.reportGained(term);
        RaftServer.Division current = division;
        if (current != null) {
            notifier.verify(current);
        }
        node.reportNewLeader();
    }

    @Override
    public void onNotLeader() {
        notifier.reportLost();
    }

    @Override
    public void onOtherLeader() {
        onNotLeader();
        node.failIfStandalone();
        node.reportNewLeader();
    }

    @Override
    public void onApplyFailed(TermIndex position, Throwable cause) {
        node.fail(
                "Entry " + position + " of the log of group " + group.number() + " cannot be applied by this version.",
                cause);
    }

    @Override
    public void onLogFailed(@Nullable Throwable cause) {
        node.fail("The log of group " + group.number() + " can no longer be written.", cause);
    }

    @Override
    public void onStoreFailed(Throwable cause) {
        node.fail(
                "The outcomes and keys of group " + group.number() + " can no longer be read or written: "
                        + cause.getMessage() + ". If the disk is full, free space. " + GroupStateMachine.DAMAGED_STORE,
                cause);
    }

    @Override
    public void onClosed() {
        node.failOnClosedGroup(group);
    }
}
