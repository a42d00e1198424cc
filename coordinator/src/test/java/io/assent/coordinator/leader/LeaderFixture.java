package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.paxos.PaxosCommit;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.pause.PauseQueue;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Leader} on the test's thread with a manual clock and a scripted log, delivery and acceptors. Log
 * records are applied, and participants reply, only when the test calls the corresponding method.
 */
final class LeaderFixture {

    static final String ENDPOINT = "http://127.0.0.1:1/assent";
    static final int MAX_BRANCHES = 5;
    static final RuntimeLimits LIMITS =
            new RuntimeLimits(1_000, 100, 100, 10, 100, 100, Duration.ofHours(1), Duration.ZERO);

    final ScriptedLog log = new ScriptedLog();
    final ScriptedDelivery delivery = new ScriptedDelivery();
    final ScriptedAcceptors acceptors = new ScriptedAcceptors();
    final List<Transaction> ended = new ArrayList<>();
    final List<Transaction> archived = new ArrayList<>();
    final List<String> contradictions = new ArrayList<>();
    final RecordingLiveEvents live = new RecordingLiveEvents();
    final ScriptedCapacity capacity = new ScriptedCapacity();
    final Map<Phase, Duration> phases = new EnumMap<>(Phase.class);
    final List<Duration> commitLatencies = new ArrayList<>();
    final List<String> pauses = new ArrayList<>();
    private final AtomicLong nanos = new AtomicLong();
    private final SteadyClock clock = new SteadyClock(1_000_000, nanos::get);
    private final Mailbox mailbox;
    final RuntimeSettings settings;
    Leader leader;
    private boolean deposed;

    /** Creates the leader of term 1 for a group whose log is still empty. */
    LeaderFixture(RuntimeLimits limits, IntentLog intent, Duration heartbeat) {
        mailbox = new Mailbox(limits);
        settings = new RuntimeSettings(
                limits,
                intent,
                List.of(new SlotRange(0, SlotRange.SLOTS - 1)),
                heartbeat,
                clock,
                new RecordingObserver(),
                (transaction, timeline) -> archived.add(transaction),
                (transaction, message) -> contradictions.add(transaction + ": " + message),
                live,
                capacity);
        leader = newLeader(1);
    }

    /** Returns a fixture whose group is initialized and has a leader in term 1. */
    static LeaderFixture founded() {
        return founded(LIMITS);
    }

    static LeaderFixture founded(RuntimeLimits limits) {
        LeaderFixture fixture = new LeaderFixture(limits, IntentLog.PREPARE, Duration.ZERO);
        fixture.runIteration();
        fixture.applyAll();
        return fixture;
    }

    private Leader newLeader(long term) {
        log.term = term;
        log.state.advance(term);
        return new Leader(
                term,
                new Leader.Context(0, log, delivery, access -> new PaxosCommit(access, acceptors), mailbox, settings));
    }

    /** Replaces the leader with one of the given term. Unapplied records and unsent messages are lost. */
    void electNewLeader(long term) {
        leader.retire();
        log.pending.clear();
        delivery.offered.clear();
        leader = newLeader(term);
        runIteration();
    }

    long now() {
        return clock.millis();
    }

    void advanceTime(Duration time) {
        nanos.addAndGet(time.toNanos());
        runIteration();
    }

    /** Runs one iteration of the event loop. */
    void runIteration() {
        mailbox.drain(this::dispatch, leader::handle);
        deposed = leader.runIteration();
    }

    /** Runs the event loop and applies its records until only time or a participant can cause further work. */
    void runUntilIdle() {
        do {
            runIteration();
            applyAll();
        } while (!mailbox.isEmpty() && !deposed);
    }

    /** Lets the time pass, and finishes all work that becomes due meanwhile. */
    void runFor(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            advanceTime(Duration.ofSeconds(1));
            runUntilIdle();
        }
    }

    /** Lets the time pass while the event loop runs, but the log applies no record. */
    void runWithoutApplyingFor(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            advanceTime(Duration.ofSeconds(1));
        }
    }

    private void dispatch(Notification notification) {
        switch (notification) {
            case Notification.OfBatch ofBatch -> leader.handle(ofBatch);
            case Notification.OfTable ofTable -> {
                if (ofTable.table() == leader.table()) {
                    leader.handle(ofTable);
                }
            }
            case Notification.Gained gained -> throw new AssertionError("Not supported by this fixture");
            case Notification.Lost lost -> throw new AssertionError("Not supported by this fixture");
        }
    }

    Leader leader() {
        return leader;
    }

    boolean isDeposed() {
        return deposed;
    }

    // Requests

    CompletableFuture<LeaderResponse> submit(Request request) {
        leader.handle(request);
        runIteration();
        return request.response();
    }

    CompletableFuture<LeaderResponse> requestBegin(Group.Begin begin) {
        return submit(new Request.Begin(begin, new CompletableFuture<>()));
    }

    CompletableFuture<LeaderResponse> requestBegin() {
        return requestBegin(new Group.Begin(Protocol.TWO_PHASE, 30_000, Transaction.Description.NONE, null, null));
    }

    TransactionId begin() {
        return begin(Protocol.TWO_PHASE);
    }

    TransactionId begin(Protocol protocol) {
        return transactionOf(requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null)))
                .id();
    }

    CompletableFuture<LeaderResponse> enlist(TransactionId id, Member member) {
        return submit(new Request.Enlist(id, member, MAX_BRANCHES, new CompletableFuture<>()));
    }

    CompletableFuture<LeaderResponse> commit(TransactionId id, CommitMember... branches) {
        return commit(id, Group.Await.COMPLETION, branches);
    }

    CompletableFuture<LeaderResponse> commit(TransactionId id, Group.Await await, CommitMember... branches) {
        return submit(new Request.Commit(id, List.of(branches), await, null, new CompletableFuture<>()));
    }

    CompletableFuture<LeaderResponse> abort(TransactionId id, CommitMember... seen) {
        return submit(new Request.Abort(
                id, AbortReason.of(AbortReason.Code.INITIATOR), List.of(seen), new CompletableFuture<>()));
    }

    CompletableFuture<LeaderResponse> resolve(TransactionId id, String participant, Outcome outcome) {
        return submit(new Request.Resolve(
                id,
                new Group.Resolution(participant, outcome, "anna", "seen\nin \"db\"", "anna", null),
                new CompletableFuture<>()));
    }

    CompletableFuture<LeaderResponse> barrier() {
        return submit(new Request.Barrier(new CompletableFuture<>()));
    }

    static CommitMember member(String participant) {
        return CommitMember.of(Member.of(participant, ENDPOINT));
    }

    /** Returns a member whose YES vote is included in the commit request, so that it needs no PREPARE. */
    static CommitMember prepared(String participant) {
        return CommitMember.of(Member.of(participant, ENDPOINT).withVote(Vote.YES));
    }

    static Transaction transactionOf(CompletableFuture<LeaderResponse> response) {
        assertThat(response).isCompleted();
        assertThat(response.join()).isInstanceOf(LeaderResponse.Shown.class);
        return ((LeaderResponse.Shown) response.join()).transaction();
    }

    static void assertOverloaded(CompletableFuture<LeaderResponse> response) {
        assertThat(response).isCompletedWithValue(LeaderResponse.Plain.OVERLOADED);
    }

    static void assertLeaderChanged(CompletableFuture<LeaderResponse> response) {
        assertThat(response).isCompletedWithValue(LeaderResponse.Plain.LEADER_CHANGED);
    }

    // Actions of the log and the participants

    /** Applies a record that another leader submitted, without notifying the current leader. */
    void applyFromOtherLeader(LogRecord record) {
        log.state.apply(record, log.term);
        log.index++;
    }

    /** Applies all pending batches, including those that the leader submits in response. */
    void applyAll() {
        while (!log.pending.isEmpty()) {
            applyNext();
        }
    }

    void applyNext() {
        log.applyNext(leader);
        runIteration();
    }

    void rejectNextAppend() {
        leader.handle(new Notification.Rejected(log.pending.remove().id()));
        runIteration();
    }

    /** Reports an unknown result for the next batch, and applies the batch anyway if {@code appended} is set. */
    void loseNextAppendResult(boolean appended) {
        ScriptedLog.Batch batch = log.pending.remove();
        if (appended) {
            batch.records().forEach(record -> log.state.apply(record, log.term));
            log.index++;
        }
        leader.handle(new Notification.Unknown(batch.id()));
        runIteration();
    }

    /** Returns a reader for the current state of all transactions. */
    GroupReader reader() {
        return new GroupReader(log.state, leader.table(), clock);
    }

    /** Returns the messages that the leader has sent since the last call. */
    List<Message> takeSentMessages() {
        List<Message> messages = List.copyOf(delivery.offered);
        delivery.offered.clear();
        return messages;
    }

    void reply(Message message, Reply reply) {
        delivery.listener().replied(message, reply);
        runIteration();
    }

    void vote(Message message, Vote vote) {
        reply(message, new Reply.Voted(message.transaction(), message.branch(), vote, null));
    }

    void acknowledge(Message message) {
        reply(message, new Reply.Acknowledged(message.transaction(), message.branch()));
    }

    /** A log that holds submitted batches until the test applies or rejects them. */
    static final class ScriptedLog implements Log {
        final GroupState state = new GroupState(0);
        final Deque<Batch> pending = new ArrayDeque<>();
        final List<LogRecord> submitted = new ArrayList<>();
        List<Replica> replicas = Stream.of("n1", "n2", "n3")
                .map(node -> new Replica(node, node, Role.FOLLOWER, null, null))
                .toList();
        int transferCount;
        Predicate<String> transferTargets = any -> false;
        CompletableFuture<?> transfer = CompletableFuture.completedFuture(null);
        long term;
        long index;

        record Batch(BatchId id, List<LogRecord> records) {}

        void applyNext(Leader leader) {
            Batch batch = pending.remove();
            index++;
            List<ApplyResult> results = new ArrayList<>();
            batch.records().forEach(record -> results.add(state.apply(record, term)));
            state.advance(term);
            leader.handle(new Notification.Applied(batch.id(), index, term, results));
        }

        @Override
        public void append(BatchId id, long author, List<LogRecord> batch) {
            assertThat(author).isEqualTo(term);
            pending.add(new Batch(id, List.copyOf(batch)));
            submitted.addAll(batch);
        }

        @Override
        public void listen(Log.Listener listener) {
            throw new AssertionError("Not supported by this fixture");
        }

        @Override
        public GroupState state() {
            return state;
        }

        @Override
        public long appliedIndex() {
            return index;
        }

        @Override
        public long staleMillis() {
            return 0;
        }

        @Override
        public Leadership leadership() {
            return new Leadership(term, "n1", true);
        }

        @Override
        public Status status() {
            return new Status(leadership(), true, true, replicas);
        }

        @Override
        public String replica() {
            return "n1";
        }

        @Override
        public CompletionStage<?> handOver(Predicate<String> to) {
            transferCount++;
            transferTargets = to;
            return transfer;
        }

        @Override
        public CompletionStage<Members> settle(String node, @Nullable String replica) {
            throw new UnsupportedOperationException("The members do not change in these tests");
        }
    }

    private final class RecordingObserver implements Observer {
        @Override
        public void ended(Transaction transaction) {
            ended.add(transaction);
        }

        @Override
        public void left(Phase phase, long length) {
            phases.put(phase, Duration.ofNanos(length));
        }

        @Override
        public void committed(long length) {
            commitLatencies.add(Duration.ofNanos(length));
        }

        @Override
        public void adopted(Transaction transaction) {}

        @Override
        public void paused(PauseQueue.Ending ending, long millis) {
            pauses.add(ending + " " + millis);
        }
    }

    /** Records the types of the live events that are published while {@code subscribed} is set. */
    static final class RecordingLiveEvents implements LiveEvents {
        final List<Timeline.Type> types = new ArrayList<>();
        boolean subscribed;

        @Override
        public boolean isHeard() {
            return subscribed;
        }

        @Override
        public void add(Transaction transaction, List<Timeline.Event> events) {
            events.forEach(event -> types.add(event.type()));
        }
    }
}
