package io.assent.coordinator;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.SlotRange;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A group that records requests and returns stubbed responses. Its {@link GroupState} is real. */
final class FakeGroup implements Group {

    static final long INCARNATION = 4_711;
    static final long TERM = 7;
    static final long INDEX = 42;
    static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    /** A recorded call to the leader. */
    record Request(
            String operation,
            @Nullable TransactionId id,
            @Nullable Object argument,
            @Nullable Object second) {}

    private final String self;
    private final List<String> nodes;
    private final AtomicLong sequence = new AtomicLong();
    private final Map<TransactionId, Transaction> transactions = new ConcurrentHashMap<>();
    private final Map<TransactionId, Timeline> timelines = new ConcurrentHashMap<>();
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final List<Situation> open = new CopyOnWriteArrayList<>();
    private final List<Transaction> ended = new CopyOnWriteArrayList<>();
    private volatile GroupState state = founded();
    private volatile Supplier<CompletableFuture<LeaderResponse>> responses = CompletableFuture::new;
    private volatile Supplier<CompletableFuture<LeaderResponse>> barrier = CompletableFuture::new;
    private final FakeGroupLog log;
    private final List<String> transferTargets = new CopyOnWriteArrayList<>();
    private volatile Log.Leadership leadership = new Log.Leadership(TERM, "n1", true);
    private volatile long appliedIndex = INDEX;
    private volatile long staleMillis;
    private volatile boolean settles;
    private volatile BooleanSupplier winsElection = () -> false;
    private volatile Runnable beforeScan = () -> {};

    /** Creates the replica on node {@code self} of a group that spans the given nodes. */
    FakeGroup(String self, List<String> nodes) {
        this.self = self;
        this.nodes = nodes;
        this.log = new FakeGroupLog(this, self, nodes);
    }

    /** Clears all stubs and recorded requests, and makes n1 the leader. */
    void reset() {
        transactions.clear();
        timelines.clear();
        requests.clear();
        open.clear();
        ended.clear();
        state = founded();
        responses = CompletableFuture::new;
        barrier = () -> CompletableFuture.completedFuture(new LeaderResponse.Barrier(INDEX, TERM));
        leadership = new Log.Leadership(TERM, "n1", true);
        log.reset();
        transferTargets.clear();
        appliedIndex = INDEX;
        staleMillis = 0;
        settles = false;
        winsElection = () -> false;
        beforeScan = () -> {};
    }

    private static GroupState founded() {
        GroupState founded = new GroupState(0);
        founded.apply(new LogRecord.Founded(INCARNATION, KEY, 0, List.of(new SlotRange(0, SlotRange.SLOTS - 1))), 1);
        founded.apply(new LogRecord.Version(ClusterVersion.MINIMUM), 1);
        return founded;
    }

    @Override
    public void settle(TransactionId id) {
        requests.add(new Request("settle", id, null, null));
        if (settles) {
            apply(new LogRecord.Learned(id, List.of(), Outcome.ABORTED, 1), leadership.term());
        }
    }

    /** Makes the recovery of a Paxos Commit transaction find no votes, and so abort it. */
    void abortOnRecovery() {
        settles = true;
    }

    /** Issues a TWO_PHASE transaction ID in the given term. */
    TransactionId issue(long term) {
        return TransactionId.issue(
                new TransactionId.Birth(0, INCARNATION, term, sequence.getAndIncrement()), Protocol.TWO_PHASE, 1, KEY);
    }

    /** Issues a PAXOS_COMMIT transaction ID in {@link #TERM}. */
    TransactionId issuePaxos() {
        return TransactionId.issue(
                new TransactionId.Birth(0, INCARNATION, TERM, sequence.getAndIncrement()),
                Protocol.PAXOS_COMMIT,
                1,
                KEY);
    }

    /** Issues a TWO_PHASE transaction ID in {@link #TERM}. */
    TransactionId issue() {
        return issue(TERM);
    }

    void clearState() {
        state = new GroupState(0);
    }

    void setLeadership(Log.Leadership newLeadership) {
        leadership = newLeadership;
    }

    /** Makes this node the leader at the first leadership check for which the condition holds. */
    void becomeLeaderWhen(BooleanSupplier condition) {
        winsElection = condition;
    }

    @Override
    public boolean isLedHere() {
        if (winsElection.getAsBoolean()) {
            setLeadership(new Log.Leadership(TERM, self, true));
        }
        return Group.super.isLedHere();
    }

    void followLeader(String node) {
        setLeadership(new Log.Leadership(TERM, node, false));
    }

    void loseLeader() {
        setLeadership(new Log.Leadership(TERM, null, false));
    }

    /** Sets the leader's response to all further requests. */
    void respondWith(LeaderResponse answer) {
        responses = () -> CompletableFuture.completedFuture(answer);
    }

    void respondWith(LeaderResponse first, LeaderResponse later) {
        responses = () -> {
            respondWith(later);
            return CompletableFuture.completedFuture(first);
        };
    }

    void neverRespond() {
        responses = CompletableFuture::new;
    }

    void respondToBarrierWith(@Nullable LeaderResponse answer) {
        barrier = () -> answer == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(answer);
    }

    void putTransaction(Transaction transaction) {
        transactions.put(transaction.id(), transaction);
    }

    /** Sets the events that the leader has recorded for a transaction. */
    void putTimeline(TransactionId id, Timeline timeline) {
        timelines.put(id, timeline);
    }

    /** Adds an open transaction that is in the leader's memory but not in the log. */
    void addOpen(Situation situation) {
        open.add(situation);
    }

    /** Sets an action that runs before each scan of the open transactions. */
    void beforeScan(Runnable action) {
        beforeScan = action;
    }

    /** Adds a finished transaction that is still in the leader's memory. */
    void addEnded(Transaction transaction) {
        ended.add(transaction);
    }

    void setAppliedIndex(long index) {
        appliedIndex = index;
    }

    void setStaleMillis(long millis) {
        staleMillis = millis;
    }

    synchronized void apply(LogRecord record, long term) {
        state.apply(record, term);
    }

    /** Advances the applied term, which proves that unlogged transactions of earlier terms have aborted (U1). */
    void advanceTerm(long term) {
        state.advance(term);
    }

    List<Request> requests() {
        return requests;
    }

    Request lastRequest() {
        return requests.getLast();
    }

    /** Creates a transaction without branches. */
    static Transaction transaction(TransactionId id, Transaction.State transactionState, @Nullable Outcome outcome) {
        return transaction(id, transactionState, outcome, null, List.of());
    }

    static Transaction transaction(
            TransactionId id,
            Transaction.State transactionState,
            @Nullable Outcome outcome,
            @Nullable AbortReason reason,
            List<Transaction.Branch> branches) {
        return new Transaction(
                id,
                transactionState,
                outcome,
                reason,
                List.of(),
                branches,
                new Transaction.Description("transfer", "shop", Map.of("order", "17")),
                TERM,
                1_769_860_800_123L,
                1_769_860_830_000L,
                0,
                0);
    }

    static Transaction.Branch branch(String participant) {
        return new Transaction.Branch(
                participant,
                "http://127.0.0.1:8091/assent/v1/branches",
                null,
                Transaction.BranchState.WORKING,
                null,
                0,
                null);
    }

    private CompletableFuture<LeaderResponse> recordRequest(
            String operation, @Nullable TransactionId id, @Nullable Object argument, @Nullable Object second) {
        requests.add(new Request(operation, id, argument, second));
        return responses.get();
    }

    @Override
    public int number() {
        return 0;
    }

    @Override
    public CompletableFuture<LeaderResponse> begin(Begin begin) {
        return recordRequest("begin", null, begin, null);
    }

    @Override
    public CompletableFuture<LeaderResponse> enlist(TransactionId id, Member member, int most) {
        return recordRequest("enlist", id, member, null);
    }

    @Override
    public CompletableFuture<LeaderResponse> commit(
            TransactionId id, @Nullable List<CommitMember> branches, Await await, @Nullable InlineCommit inline) {
        if (inline != null) {
            inline.announcement().run();
        }
        return recordRequest("commit", id, branches, await);
    }

    @Override
    public void acknowledge(TransactionId id, String participant) {
        var _ = recordRequest("acknowledge", id, participant, null);
    }

    @Override
    public void awaitAcknowledgement(TransactionId id) {}

    @Override
    public CompletableFuture<LeaderResponse> abort(TransactionId id, AbortReason reason, List<CommitMember> branches) {
        return recordRequest("abort", id, reason, branches);
    }

    @Override
    public void release(TransactionId id) {
        var _ = recordRequest("release", id, null, null);
    }

    @Override
    public CompletableFuture<LeaderResponse> resolve(TransactionId id, Resolution resolution) {
        return recordRequest("resolve", id, resolution, null);
    }

    @Override
    public CompletableFuture<LeaderResponse> reportHeuristic(LogRecord.HeuristicReported record) {
        requests.add(new Request("heuristic", record.transaction(), record, null));
        return CompletableFuture.completedFuture(
                new LeaderResponse.Barrier(appliedIndex(), leadership().term()));
    }

    @Override
    public CompletableFuture<LeaderResponse> reportLateCommit(TransactionId id, String participant) {
        requests.add(new Request("late commit", id, participant, null));
        return CompletableFuture.completedFuture(
                new LeaderResponse.Barrier(appliedIndex(), leadership().term()));
    }

    @Override
    public CompletableFuture<LeaderResponse> write(LogRecord.RowsChanged record, long term, boolean newWork) {
        state().apply(record, term);
        return CompletableFuture.completedFuture(new LeaderResponse.Barrier(appliedIndex(), term));
    }

    @Override
    public CompletableFuture<LeaderResponse> barrier() {
        requests.add(new Request("barrier", null, null, null));
        return barrier.get();
    }

    @Override
    public CompletableFuture<LeaderResponse> pause(Pause pause) {
        return CompletableFuture.completedFuture(
                new LeaderResponse.Paused(pause.key(), pause.limit().toMillis()));
    }

    @Override
    public CompletableFuture<LeaderResponse> endPause(long key) {
        return CompletableFuture.completedFuture(new LeaderResponse.Paused(key, 0));
    }

    @Override
    public @Nullable Transaction show(TransactionId id) {
        return transactions.get(id);
    }

    @Override
    public Timeline timeline(TransactionId id) {
        return timelines.getOrDefault(id, Timeline.NONE);
    }

    @Override
    public Stream<ListedTransaction> open() {
        beforeScan.run();
        boolean led = leadership.ready();
        return Stream.concat(
                        led ? open.stream() : Stream.empty(),
                        state.open().stream()
                                .map(transaction -> Situation.of(transaction, Transaction.of(transaction), led)))
                .map(FakeGroup::listed);
    }

    @Override
    public Stream<ListedTransaction> ended() {
        return ended.stream()
                .map(transaction ->
                        listed(new Situation(transaction, Situation.Waits.NOBODY, 0, List.of(), List.of())));
    }

    private static ListedTransaction listed(Situation situation) {
        Transaction transaction = situation.transaction();
        return new ListedTransaction(
                transaction.id(),
                ListedTransaction.bornAt(transaction.createdAt(), transaction.decidedAt()),
                () -> situation);
    }

    @Override
    public OutcomeReader.Result outcome(TransactionId id) {
        return OutcomeReader.read(state, leadership.ready() ? new Table() : null, id);
    }

    /** The leader's table for its current term, which holds the stubbed transactions. */
    private final class Table implements OutcomeReader.BirthTable {
        @Override
        public long term() {
            return leadership.term();
        }

        @Override
        public long issuedSequence() {
            return sequence.get() - 1;
        }

        @Override
        public boolean contains(TransactionId id) {
            return transactions.containsKey(id);
        }
    }

    @Override
    public GroupState state() {
        return state;
    }

    @Override
    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public Log.Leadership leadership() {
        return leadership;
    }

    @Override
    public long staleMillis() {
        return staleMillis;
    }

    @Override
    public int openTransactions() {
        return transactions.size();
    }

    /** Returns the target nodes of the requested leadership transfers. */
    List<String> transferTargets() {
        return transferTargets;
    }

    @Override
    public void handOver(Predicate<String> to) {
        nodes.stream().filter(to).forEach(transferTargets::add);
    }

    @Override
    public void renewTerm() {
        handOver(any -> true);
    }

    /** Returns the group's fake log. */
    FakeGroupLog log() {
        return log;
    }
}
