package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OutcomeReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group on this node: its mailbox, and the one thread that works it off. Each turn hands all that has come to the
 * {@link Leader} while there is one, then lets it write and send what came of it. Nothing else touches a transaction.
 */
public final class GroupRuntime implements Group, Log.Listener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupRuntime.class);
    private static final long LONGEST_WAIT_MILLIS = 1_000;

    /** With more open transactions than this, requests and replies come in batches. */
    private static final int MANY = 16;

    private static final long LINGER_NANOS = 200_000;
    private static final long LONGEST_LINGER_MILLIS = 20;

    private final int number;
    private final Log log;
    private final Leader.Context context;
    private final Mailbox mailbox;
    private final Thread thread;
    private volatile @Nullable Leader leader;
    private volatile boolean closed;
    private long lastTerm;

    /**
     * A runtime that begins with {@link #start}.
     *
     * @param paxosCommit PAXOS_COMMIT at each of its leaders
     * @param settings how its leader works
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
     * Begins to work off what comes.
     *
     * @param onFailure told when the loop dies, a sentence and its cause. It must end the node: the log would go on leading
     *     the group, and nobody would be answered
     */
    public void start(BiConsumer<String, Throwable> onFailure) {
        thread.setUncaughtExceptionHandler(
                (dead, failure) -> onFailure.accept("The loop of group " + number + " failed.", failure));
        log.listen(this);
        thread.start();
    }

    /** Ends the loop, within 5 s; who still waits is told that the leader changed. */
    @Override
    public void close() {
        closed = true;
        mailbox.close();
        try {
            thread.join(TimeUnit.SECONDS.toMillis(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (!closed) {
            boolean slept = mailbox.await(millisToWait());
            if (slept && openTransactions() > MANY) {
                linger();
            }
            mailbox.drain(this::handle, this::handle);
            Leader present = leader;
            if (present != null && present.work()) {
                retire();
            }
        }
        retire();
        mailbox.drain(notification -> {}, request -> request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED));
    }

    /**
     * Lets the rest of a batch follow what woke the loop, which would else get a message and an entry of the log for itself
     * alone. Requests that queue for a processor are on their way too: an empty task gets its turn about when they have had
     * theirs, and at once where a processor is free.
     */
    private static void linger() {
        LockSupport.parkNanos(LINGER_NANOS);
        try {
            Thread.startVirtualThread(() -> {}).join(LONGEST_LINGER_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private long millisToWait() {
        Leader present = leader;
        return Math.min(LONGEST_WAIT_MILLIS, present == null ? LONGEST_WAIT_MILLIS : present.millisToNextWork());
    }

    private void handle(Notification notification) {
        switch (notification) {
            case Notification.Gained gained -> {
                // A term's table is made once: another one of the same term would answer for numbers it never issued.
                if (gained.term() > lastTerm) {
                    lastTerm = gained.term();
                    retire();
                    leader = new Leader(gained.term(), context);
                    LOG.info("group={} leads since term={}", number, gained.term());
                }
            }
            case Notification.Lost lost -> {
                if (leader != null) {
                    LOG.info("group={} does not lead any more, term={} was the last", number, lastTerm);
                }
                retire();
            }
            case Notification.OfBatch ofBatch -> {
                Leader present = leader;
                if (present != null) {
                    present.handle(ofBatch);
                }
            }
            case Notification.OfTable ofTable -> {
                Leader present = leader;
                if (present != null && present.table() == ofTable.table()) {
                    present.handle(ofTable);
                }
            }
        }
    }

    private void handle(Request request) {
        Leader present = leader;
        if (present == null) {
            request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED);
        } else {
            present.handle(request);
        }
    }

    /** Before there is another one. The leader object stays as it is: readers may still hold its table (U2). */
    private void retire() {
        Leader old = leader;
        leader = null;
        if (old != null) {
            old.retire();
        }
    }

    @Override
    public CompletableFuture<LeaderAnswer> begin(Begin begin) {
        return offer(new Request.Begin(begin, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderAnswer> enlist(TransactionId id, Member member, int most) {
        return offer(new Request.Enlist(id, member, most, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderAnswer> commit(
            TransactionId id, @Nullable List<CommitMember> branches, Await await) {
        return offer(new Request.Commit(id, branches, await, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderAnswer> abort(TransactionId id, AbortReason reason, List<CommitMember> branches) {
        return offer(new Request.Abort(id, reason, branches, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderAnswer> resolve(TransactionId id, Resolution resolution) {
        return offer(new Request.Resolve(id, resolution, new CompletableFuture<>()));
    }

    @Override
    public void settle(TransactionId id) {
        var unused = offer(new Request.Settle(id, new CompletableFuture<>()));
    }

    @Override
    public CompletableFuture<LeaderAnswer> barrier() {
        return offer(new Request.Barrier(new CompletableFuture<>()));
    }

    private CompletableFuture<LeaderAnswer> offer(Request request) {
        if (closed) {
            request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED);
        } else {
            mailbox.offer(request);
        }
        return request.answer();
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
    public Stream<Listed> open() {
        return reader().open();
    }

    @Override
    public Stream<Listed> ended() {
        return reader().ended();
    }

    private GroupReader reader() {
        Leader present = leader;
        return new GroupReader(
                log.state(),
                present == null ? null : present.table(),
                context.settings().clock());
    }

    @Override
    public OutcomeReader.Answer outcome(TransactionId id) {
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
        Leader present = leader;
        return present == null ? 0 : present.table().size();
    }

    @Override
    public void applied(Log.BatchId id, long index, long term, List<ApplyResult> results) {
        mailbox.post(new Notification.Applied(id, index, term, results));
    }

    @Override
    public void refused(Log.BatchId id) {
        mailbox.post(new Notification.Refused(id));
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
