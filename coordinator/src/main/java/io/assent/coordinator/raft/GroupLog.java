package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Log} for one group on top of a Ratis division. Submits batches, reports their results, and tracks
 * leadership and replication progress.
 */
final class GroupLog implements Log, GroupStateMachine.Hooks, Submitter.Engine {

    /** The high 64 bits of every Ratis group id, "assent" in ASCII. The low 64 bits are the group number. */
    private static final long ID_PREFIX = 0x6173_7365_6e74_0000L;

    private static final Logger LOG = LoggerFactory.getLogger(GroupLog.class);

    private final Topology.Group group;
    private final RaftPeerId self;
    private final RaftGroupId id;
    private final RaftNode node;
    private final Membership membership;
    private final GroupStateMachine machine;
    private final Submitter submitter;
    private final Timer appends;
    private final ClientId client = ClientId.randomId();
    private final Freshness freshness = new Freshness();
    private final Object leadership = new Object();
    private volatile RaftServer.@Nullable Division division;
    private volatile @Nullable Listener listener;
    private volatile boolean accepting = true;
    private volatile boolean caughtUp;
    private final CatchUp progress = new CatchUp();
    /** The term in which this replica is the ready leader, or 0. Writes are guarded by {@code leadership}. */
    private volatile long leads;

    /** Creates the log of a group. Fatal failures are reported to {@code node}. */
    GroupLog(
            Topology.Group group,
            LogEntry.Origin origin,
            LogProperties.Append limits,
            RaftNode node,
            Membership membership,
            MeterRegistry meters) {
        this.group = group;
        this.self = RaftPeerId.valueOf(origin.node());
        this.id = idOf(group.number());
        this.node = node;
        this.membership = membership;
        this.machine = new GroupStateMachine(group.number(), this);
        String number = Integer.toString(group.number());
        this.submitter = new Submitter(number, origin, limits.pendingBatches(), this, this::tell);
        this.appends = Timer.builder("assent.log.append")
                .description("Time from submitting a batch to the log until it is applied")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.log.lag", this, GroupLog::lag)
                .description("Committed entries that this replica has not applied")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.log.queue", submitter, Submitter::size)
                .description("Submitted batches whose result is not known yet")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.leader", this, log -> log.leadership().ready() ? 1 : 0)
                .description("1 if this node leads the group and is ready, otherwise 0")
                .tag("group", number)
                .register(meters);
    }

    static RaftGroupId idOf(int group) {
        return RaftGroupId.valueOf(new UUID(ID_PREFIX, group));
    }

    /** Returns the group number in a Ratis group id, or -1 if the id is not one of Assent's. */
    static int numberOf(UUID id) {
        return id.getMostSignificantBits() == ID_PREFIX && id.getLeastSignificantBits() >>> 16 == 0
                ? (int) id.getLeastSignificantBits()
                : -1;
    }

    Topology.Group group() {
        return group;
    }

    RaftGroupId id() {
        return id;
    }

    GroupStateMachine machine() {
        return machine;
    }

    RaftServer.@Nullable Division division() {
        return division;
    }

    /** Starts accepting batches. Called once Ratis is running the group. */
    void open(RaftServer.Division opened, Thread.UncaughtExceptionHandler crashes) {
        division = opened;
        submitter.start(crashes);
        verify(opened);
    }

    /** Sets whether this replica accepts batches while it is the leader. */
    void accept(boolean now) {
        accepting = now;
    }

    /** Performs the periodic checks for which Ratis has no callback: append timeouts, leadership and progress. */
    void watch(long appendTimeoutNanos) {
        submitter.giveUpOlderThan(appendTimeoutNanos);
        RaftServer.Division present = division;
        if (present == null || !present.getInfo().isAlive()) {
            return;
        }
        verify(present);
        freshness.sample(lastIndex(present));
        TermIndex applied = machine.getLastAppliedTermIndex();
        long committed = present.getRaftLog().getLastCommittedIndex();
        boolean follows = present.getInfo().getLeaderId() != null
                && applied.getTerm() == present.getInfo().getCurrentTerm();
        caughtUp = progress.look(applied.getIndex(), committed, follows);
        if (progress.isStuck()) {
            LOG.error(
                    "The replica has stopped applying entries: group={} appliedIndex={} commitIndex={}",
                    group.number(),
                    applied.getIndex(),
                    committed);
        }
    }

    /** Stops accepting batches, abandons those in flight and reports the loss of leadership. */
    void close() {
        accepting = false;
        submitter.close();
        lose(leads);
    }

    @Override
    public void append(BatchId batch, long term, List<LogRecord> records) {
        submitter.append(batch, term, records);
    }

    @Override
    public void listen(Listener newListener) {
        synchronized (leadership) {
            listener = newListener;
            if (leads != 0) {
                newListener.gained(leads);
            }
        }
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
        Leadership present = leadership();
        return present.leader() == null || present.term() != applied.getTerm()
                ? Freshness.UNKNOWN
                : freshness.millisSince(applied.getIndex());
    }

    @Override
    public Leadership leadership() {
        RaftServer.Division present = division;
        if (present == null) {
            return new Leadership(0, null, false);
        }
        RaftPeerId leader = present.getInfo().getLeaderId();
        long term = present.getInfo().getCurrentTerm();
        return new Leadership(
                term, leader == null ? null : ReplicaId.nodeOf(leader.toString()), leads != 0 && leads == term);
    }

    @Override
    public String replica() {
        return self.toString();
    }

    @Override
    public void handOver(Predicate<String> to) {
        var unused = membership.transfer(this, to);
    }

    @Override
    public CompletionStage<Members> settle(String holder, @Nullable String replica) {
        return membership.settle(this, holder, replica);
    }

    /** Returns whether this replica is a member of the group according to its own Raft configuration. */
    boolean isMember() {
        RaftServer.Division present = division;
        return present != null
                && present.getRaftConf().getCurrentPeers().stream()
                        .anyMatch(peer -> peer.getId().equals(self));
    }

    @Override
    public Status status() {
        return new Status(leadership(), caughtUp, accepting, Replicas.of(group, self.toString(), division));
    }

    private long lag() {
        RaftServer.Division present = division;
        return present == null ? 0 : Math.max(0, present.getRaftLog().getLastCommittedIndex() - appliedIndex());
    }

    private static long lastIndex(RaftServer.Division division) {
        return Math.max(
                division.getRaftLog().getNextIndex() - 1, division.getRaftLog().getLastCommittedIndex());
    }

    /**
     * Checks that this replica is still the leader. Ratis may report the loss of leadership before the gain, in which
     * case no further callback would correct it.
     */
    private void verify(RaftServer.Division present) {
        DivisionInfo info = present.getInfo();
        long term = leads;
        boolean holds = info.getLifeCycleState().isRunning() && info.isLeader() && info.getCurrentTerm() == term;
        if (term != 0 && !holds) {
            lose(term);
        }
    }

    private void lose(long term) {
        synchronized (leadership) {
            Listener told = listener;
            if (leads == term && term != 0) {
                leads = 0;
                if (told != null) {
                    told.lost();
                }
            }
        }
    }

    /** Submits an entry directly to the division. Going through the server would wait for a thread of its pool. */
    @Override
    public CompletableFuture<RaftClientReply> submit(long number, byte[] entry) throws IOException {
        if (!(division instanceof RaftClientAsynchronousProtocol present)) {
            throw new IOException("The group is not open");
        }
        return present.submitClientRequestAsync(RaftClientRequest.newBuilder()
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

    private void tell(BatchId batch, PendingBatch.Verdict verdict) {
        Listener told = listener;
        if (told != null && verdict == PendingBatch.Verdict.REFUSED) {
            told.refused(batch);
        } else if (told != null) {
            told.unknown(batch);
        }
    }

    // State machine callbacks

    @Override
    public @Nullable PendingBatch requested(RaftClientRequest request) {
        return request.getClientId().equals(client) ? submitter.underWay(request.getCallId()) : null;
    }

    @Override
    public void applied(LogEntry entry, TermIndex at, List<ApplyResult> results) {
        PendingBatch batch = submitter.settle(entry);
        if (batch != null) {
            appends.record(System.nanoTime() - batch.since(), TimeUnit.NANOSECONDS);
            Listener told = listener;
            if (told != null) {
                told.applied(batch.id(), at.getIndex(), at.getTerm(), results);
            }
        }
    }

    @Override
    public void ready(long term) {
        synchronized (leadership) {
            leads = term;
            Listener told = listener;
            if (told != null) {
                told.gained(term);
            }
        }
        RaftServer.Division present = division;
        if (present != null) {
            verify(present);
        }
    }

    @Override
    public void notLeading() {
        lose(leads);
    }

    @Override
    public void frozen(TermIndex at, Throwable cause) {
        node.fail(
                "Entry " + at + " of the log of group " + group.number() + " cannot be applied by this version.",
                cause);
    }

    @Override
    public void logFailed(@Nullable Throwable cause) {
        node.fail("The log of group " + group.number() + " can no longer be written.", cause);
    }

    @Override
    public void closed() {
        node.failClosed(group.number());
    }
}
