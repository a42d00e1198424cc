package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the event loop of one replication group on this node.
 *
 * <p>Requests and notifications are queued in a {@link Mailbox} and processed by a single thread. Each iteration passes
 * the queued events to the current {@link Leader}, if this node leads the group, and then lets it append the resulting
 * records and send the resulting messages. No other thread modifies a transaction.
 */
public final class GroupRuntime implements Group, Log.Listener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupRuntime.class);
    private static final long MAX_WAIT_MILLIS = 1_000;

    /**
     * While callers await the outcomes of more transactions than this, requests and replies tend to arrive in bursts,
     * so the loop lingers. Other open transactions do not count, because they may be idle, as leased ones are.
     */
    private static final int LINGER_THRESHOLD = 8;

    private static final long LINGER_NANOS = 200_000;
    private static final long MAX_LINGER_MILLIS = 20;

    /** How much longer than the drain timeout a shutdown waits for records to be applied and leadership to move. */
    private static final long HANDOVER_MARGIN_MILLIS = 4_000;

    private final int number;
    private final Log log;
    private final Leader.Context context;
    private final Mailbox mailbox;
    private final Thread thread;
    private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();
    private final AtomicLong steps = new AtomicLong();
    private volatile @Nullable Leader leader;
    private volatile boolean stopping;
    private volatile boolean closed;
    private long lastTerm;

    /**
     * Creates a runtime, which processes nothing until {@link #start} is called.
     *
     * @param paxosCommit creates the PAXOS_COMMIT implementation for each new leader
     * @param settings the settings passed to each leader
     */
    public GroupRuntime(
            int number,
            Log log,
            Delivery delivery,
            Function<LeaderAccess, CommitProtocol> paxosCommit,
            RuntimeSettings settings) {
        this.number = number;
        this.log = log;
        this.mailbox = new Mailbox(settings.limits());
        this.context = new Leader.Context(number, log, delivery, paxosCommit, mailbox, settings);
        this.thread =
                Thread.ofPlatform().name("assent-group-" + number).daemon().unstarted(this::run);
    }

    /**
     * Starts the event loop.
     *
     * @param onFailure called with a message and the cause if the loop dies. It must shut down the node, because the
     *     replica would otherwise remain the Raft leader without responding to any request
     */
    public void start(BiConsumer<String, Throwable> onFailure) {
        thread.setUncaughtExceptionHandler(
                (failedThread, failure) -> onFailure.accept("The event loop of group " + number + " failed.", failure));
        log.listen(this);
        thread.start();
    }

    /**
     * Prepares for a shutdown. If this node leads the group, now or later, it finishes its transactions or passes them
     * on, begins no more, and transfers leadership.
     *
     * @return a future that completes when the node may stop, within a bounded time and never exceptionally
     */
    public CompletableFuture<?> drain() {
        stopping = true;
        mailbox.wakeUp();
        if (!thread.isAlive()) {
            drained.complete(null);
        }
        long limit = context.settings().limits().drainTimeout().toMillis() + HANDOVER_MARGIN_MILLIS;
        return drained.completeOnTimeout(null, limit, TimeUnit.MILLISECONDS);
    }

    /** Stops the event loop, waiting up to 5 seconds. Pending requests are completed with {@code LEADER_CHANGED}. */
    @Override
    public void close() {
        closed = true;
        mailbox.wakeUp();
        try {
            thread.join(TimeUnit.SECONDS.toMillis(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the progress of the event loop, which iterates at least once a second, and of the log's threads. */
    public List<Worker> workers() {
        return Stream.concat(Stream.of(new Worker("event loop", steps.get(), thread.isAlive())), log.workers().stream())
                .toList();
    }

    /**
     * Transfers leadership to any other replica without the help of the event loop, which may be stuck. Transactions
     * that are not in the log abort. Does nothing unless this node leads the group and reaches another replica.
     */
    public void abdicate() {
        var _ = log.handOver(replica -> !replica.equals(log.replica()));
    }

    private void run() {
        while (!closed) {
            boolean slept = mailbox.await(millisToWait());
            Leader current = leader;
            if (slept && current != null && current.awaitedTransactions() > LINGER_THRESHOLD) {
                linger();
            }
            mailbox.drain(this::handle, this::handle);
            runIteration();
        }
        retire();
        mailbox.drain(notification -> {}, request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
    }

    private void runIteration() {
        steps.incrementAndGet();
        Leader current = leader;
        if (current != null && stopping) {
            current.handover().stop();
        }
        if (current != null && current.runIteration()) {
            retire();
        }
        if (stopping && (current == null || leader == null || current.handover().isStopped())) {
            drained.complete(null);
        }
    }

    /**
     * Pauses briefly so that the rest of a burst can arrive. Otherwise the event that woke the loop would get a message
     * and a log entry of its own.
     *
     * <p>Requests whose threads are waiting for a processor are part of the burst too. An empty virtual thread runs at
     * about the time when they have run, or immediately if a processor is idle.
     */
    private static void linger() {
        LockSupport.parkNanos(LINGER_NANOS);
        try {
            Thread.startVirtualThread(() -> {}).join(MAX_LINGER_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private long millisToWait() {
        Leader current = leader;
        return Math.min(MAX_WAIT_MILLIS, current == null ? MAX_WAIT_MILLIS : current.millisUntilNextTask());
    }

    private void handle(Notification notification) {
        steps.incrementAndGet();
        switch (notification) {
            case Notification.Gained gained -> {
                // Create at most one table per term. A second one would report on sequence numbers that it never
                // issued.
                if (gained.term() > lastTerm) {
                    lastTerm = gained.term();
                    retire();
                    leader = new Leader(gained.term(), context);
                    LOG.info("Became leader: group={} term={}", number, gained.term());
                }
            }
            case Notification.Lost lost -> {
                if (leader != null) {
                    LOG.info("Lost leadership: group={} term={}", number, lastTerm);
                }
                retire();
            }
            case Notification.OfBatch ofBatch -> {
                Leader current = leader;
                if (current != null) {
                    current.handle(ofBatch);
                }
            }
            case Notification.OfTable ofTable -> {
                Leader current = leader;
                if (current != null && current.table() == ofTable.table()) {
                    current.handle(ofTable);
                }
            }
        }
    }

    private void handle(Request request) {
        steps.incrementAndGet();
        Leader current = leader;
        if (current == null) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else {
            current.handle(request);
        }
    }

    /**
     * Retires the current leader, if any. Must precede the creation of a new one. The old leader's table is not
     * cleared, because readers may still hold it (U2).
     */
    private void retire() {
        Leader previous = leader;
        leader = null;
        if (previous != null) {
            previous.retire();
        }
    }

    @Override
    public CompletableFuture<LeaderResponse> begin(Begin begin) {
        return offer(new Request.Begin(begin, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> enlist(TransactionId id, Member member, int maxBranches) {
        return offer(new Request.Enlist(id, member, maxBranches, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> commit(
            TransactionId id, @Nullable List<CommitMember> branches, Await await, @Nullable InlineCommit inline) {
        return offer(new Request.Commit(id, branches, await, inline, new CompletableFuture<>()));
    }

    @Override
    public void acknowledge(TransactionId id, String participant) {
        var _ = offer(new Request.Acknowledge(id, participant, new CompletableFuture<>()));
    }

    @Override
    public void awaitAcknowledgement(TransactionId id) {
        Leader current = leader;
        if (current != null) {
            current.inlineCommits().awaitAcknowledgement(id);
        }
    }

    @Override
    public CompletableFuture<LeaderResponse> abort(TransactionId id, AbortReason reason, List<CommitMember> branches) {
        return offer(new Request.Abort(id, reason, branches, new CompletableFuture<>()));
    }

    @Override
    public void release(TransactionId id) {
        var _ = offer(new Request.Release(id, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> resolve(TransactionId id, Resolution resolution) {
        return offer(new Request.Resolve(id, resolution, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> reportHeuristic(LogRecord.HeuristicReported record) {
        return offer(new Request.ReportHeuristic(record, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> reportLateCommit(TransactionId id, String participant) {
        return offer(new Request.ReportLateCommit(id, participant, new CompletableFuture<>()));
    }

    @Override
    public void settle(TransactionId id) {
        var _ = offer(new Request.Settle(id, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> barrier() {
        return offer(new Request.Barrier(new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> pause(Pause pause) {
        return offer(new Request.Pause(pause, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> endPause(long key) {
        return offer(new Request.EndPause(key, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderResponse> write(LogRecord.RowsChanged record, long term, boolean newWork) {
        return offer(new Request.Write(record, term, newWork, new CompletableFuture<>()));
    }

    @Override
    public void handOver(Predicate<String> eligible) {
        Leader current = leader;
        if (current != null) {
            mailbox.post(new Notification.HandOver(current.table(), eligible));
        }
    }

    @Override
    public void renewTerm() {
        Leader current = leader;
        if (current != null) {
            mailbox.post(new Notification.Callback(current.table(), current.handover()::renewTerm));
        }
    }

    private CompletableFuture<LeaderResponse> offer(Request request) {
        if (closed) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else {
            mailbox.offer(request);
        }
        return request.response();
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public @Nullable Transaction show(TransactionId id) {
        return reader().show(id);
    }

    @Override
    public Timeline timeline(TransactionId id) {
        return reader().timeline(id);
    }

    @Override
    public Stream<ListedTransaction> open() {
        return reader().open();
    }

    @Override
    public Stream<ListedTransaction> ended() {
        return reader().ended();
    }

    private GroupReader reader() {
        Leader current = leader;
        return new GroupReader(
                log.state(),
                current == null ? null : current.table(),
                context.settings().clock());
    }

    @Override
    public OutcomeReader.Result outcome(TransactionId id) {
        return reader().outcome(id);
    }

    @Override
    public GroupState state() {
        return log.state();
    }

    @Override
    public long appliedIndex() {
        return log.appliedIndex();
    }

    @Override
    public Log.Leadership leadership() {
        return log.leadership();
    }

    @Override
    public long staleMillis() {
        return log.staleMillis();
    }

    @Override
    public int openTransactions() {
        Leader current = leader;
        return current == null ? 0 : current.table().size();
    }

    @Override
    public void applied(Log.BatchId id, long index, long term, List<ApplyResult> results) {
        mailbox.post(new Notification.Applied(id, index, term, results));
    }

    @Override
    public void rejected(Log.BatchId id) {
        mailbox.post(new Notification.Rejected(id));
    }

    @Override
    public void unknown(Log.BatchId id) {
        mailbox.post(new Notification.Unknown(id));
    }

    @Override
    public void gained(long term) {
        mailbox.post(new Notification.Gained(term));
    }

    @Override
    public void lost() {
        mailbox.post(new Notification.Lost());
    }
}
