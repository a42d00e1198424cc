package io.assent.coordinator;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Listed;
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
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.SlotRange;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A group whose leader says what a test wants; its applied state is a real one. */
final class FakeGroup implements Group {

    static final long INCARNATION = 4_711;
    static final long TERM = 7;
    static final long INDEX = 42;
    static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    /** What was asked, oldest first. */
    record Asked(
            String what,
            @Nullable TransactionId id,
            @Nullable Object argument,
            @Nullable Object second) {}

    private final String self;
    private final List<String> nodes;
    private final AtomicLong sequence = new AtomicLong();
    private final Map<TransactionId, Transaction> shown = new ConcurrentHashMap<>();
    private final Map<TransactionId, Timeline> timelines = new ConcurrentHashMap<>();
    private final List<Asked> asked = new CopyOnWriteArrayList<>();
    private final List<Situation> open = new CopyOnWriteArrayList<>();
    private final List<Transaction> ended = new CopyOnWriteArrayList<>();
    private volatile GroupState state = founded();
    private volatile Supplier<CompletableFuture<LeaderAnswer>> answers = CompletableFuture::new;
    private volatile Supplier<CompletableFuture<LeaderAnswer>> barrier = CompletableFuture::new;
    private final List<String> settled = new CopyOnWriteArrayList<>();
    private final List<String> handedOver = new CopyOnWriteArrayList<>();
    private volatile Log.Members members = new Log.Members(new TreeSet<>(), null);
    private volatile Log.Leadership leadership = new Log.Leadership(TERM, "n1", true);
    private volatile long appliedIndex = INDEX;
    private volatile long staleMillis;
    private volatile boolean caughtUp = true;
    private volatile boolean settles;
    private volatile BooleanSupplier winsElection = () -> false;
    private volatile Runnable whenLookedThrough = () -> {};

    /** A replica of a group, on this node and these others. */
    FakeGroup(String self, List<String> nodes) {
        this.self = self;
        this.nodes = nodes;
    }

    /** Forgets what an earlier test left. */
    void reset() {
        shown.clear();
        timelines.clear();
        asked.clear();
        open.clear();
        ended.clear();
        state = founded();
        answers = CompletableFuture::new;
        barrier = () -> CompletableFuture.completedFuture(new LeaderAnswer.Barrier(INDEX, TERM));
        leadership = new Log.Leadership(TERM, "n1", true);
        settled.clear();
        handedOver.clear();
        hasMembers(null, "n1");
        appliedIndex = INDEX;
        staleMillis = 0;
        caughtUp = true;
        settles = false;
        winsElection = () -> false;
        whenLookedThrough = () -> {};
    }

    private static GroupState founded() {
        GroupState founded = new GroupState(0);
        founded.apply(new LogRecord.Founded(INCARNATION, KEY, 0, List.of(new SlotRange(0, SlotRange.SLOTS - 1))), 1);
        return founded;
    }

    @Override
    public void settle(TransactionId id) {
        asked.add(new Asked("settle", id, null, null));
        if (settles) {
            apply(new LogRecord.Learned(id, List.of(), Outcome.ABORTED, 1), leadership.term());
        }
    }

    /** Acceptors can be asked what became of a transaction, and know of no vote. */
    void findsOut() {
        settles = true;
    }

    /** An id that the leader of a term issued. */
    TransactionId issue(long term) {
        return TransactionId.issue(
                new TransactionId.Birth(0, INCARNATION, term, sequence.getAndIncrement()), Protocol.TWO_PHASE, 1, KEY);
    }

    /** An id of PAXOS_COMMIT that the leader of this term issued. */
    TransactionId issuePaxos() {
        return TransactionId.issue(
                new TransactionId.Birth(0, INCARNATION, TERM, sequence.getAndIncrement()),
                Protocol.PAXOS_COMMIT,
                1,
                KEY);
    }

    /** An id that the leader of this term issued. */
    TransactionId issue() {
        return issue(TERM);
    }

    void isEmptyReplica() {
        state = new GroupState(0);
    }

    void leads(Log.Leadership newLeadership) {
        leadership = newLeadership;
    }

    /** Makes this node the leader at the first leadership check for which the condition holds. */
    void becomeLeaderWhen(BooleanSupplier condition) {
        winsElection = condition;
    }

    @Override
    public boolean isLedHere() {
        if (winsElection.getAsBoolean()) {
            leads(new Log.Leadership(TERM, self, true));
        }
        return Group.super.isLedHere();
    }

    void isLedBy(String node) {
        leads(new Log.Leadership(TERM, node, false));
    }

    void hasNoLeader() {
        leads(new Log.Leadership(TERM, null, false));
    }

    /** Every request is answered so. */
    void answers(LeaderAnswer answer) {
        answers = () -> CompletableFuture.completedFuture(answer);
    }

    void answers(LeaderAnswer first, LeaderAnswer later) {
        answers = () -> {
            answers(later);
            return CompletableFuture.completedFuture(first);
        };
    }

    void answersNothing() {
        answers = CompletableFuture::new;
    }

    void barrierAnswers(@Nullable LeaderAnswer answer) {
        barrier = () -> answer == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(answer);
    }

    void shows(Transaction transaction) {
        shown.put(transaction.id(), transaction);
    }

    /** This is what the leader has noted of a transaction. */
    void hasNoted(TransactionId id, Timeline timeline) {
        timelines.put(id, timeline);
    }

    /** The leader has this one in its table; what else is open stands in the log. */
    void hasOpen(Situation situation) {
        open.add(situation);
    }

    /** Whoever looks through what is open does this first. */
    void whenLookedThrough(Runnable action) {
        whenLookedThrough = action;
    }

    /** The leader remembers this one. */
    void hasEnded(Transaction transaction) {
        ended.add(transaction);
    }

    void hasApplied(long index) {
        appliedIndex = index;
    }

    void isStale(long millis) {
        staleMillis = millis;
    }

    void isReplaying() {
        caughtUp = false;
    }

    synchronized void apply(LogRecord record, long term) {
        state.apply(record, term);
    }

    /** Entries of a later term are applied, so what is absent is dead (U1). */
    void hasSeenTerm(long term) {
        state.advance(term);
    }

    List<Asked> asked() {
        return asked;
    }

    Asked lastAsked() {
        return asked.getLast();
    }

    /** A transaction in a state, without branches. */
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

    private CompletableFuture<LeaderAnswer> ask(
            String what, @Nullable TransactionId id, @Nullable Object argument, @Nullable Object second) {
        asked.add(new Asked(what, id, argument, second));
        return answers.get();
    }

    @Override
    public int number() {
        return 0;
    }

    @Override
    public CompletableFuture<LeaderAnswer> begin(Begin begin) {
        return ask("begin", null, begin, null);
    }

    @Override
    public CompletableFuture<LeaderAnswer> enlist(TransactionId id, Member member, int most) {
        return ask("enlist", id, member, null);
    }

    @Override
    public CompletableFuture<LeaderAnswer> commit(
            TransactionId id, @Nullable List<CommitMember> branches, Await await) {
        return ask("commit", id, branches, await);
    }

    @Override
    public CompletableFuture<LeaderAnswer> abort(TransactionId id, AbortReason reason, List<CommitMember> branches) {
        return ask("abort", id, reason, branches);
    }

    @Override
    public void release(TransactionId id) {
        var unused = ask("release", id, null, null);
    }

    @Override
    public CompletableFuture<LeaderAnswer> resolve(TransactionId id, Resolution resolution) {
        return ask("resolve", id, resolution, null);
    }

    @Override
    public CompletableFuture<LeaderAnswer> barrier() {
        asked.add(new Asked("barrier", null, null, null));
        return barrier.get();
    }

    @Override
    public @Nullable Transaction show(TransactionId id) {
        return shown.get(id);
    }

    @Override
    public Timeline timeline(TransactionId id) {
        return timelines.getOrDefault(id, Timeline.NONE);
    }

    @Override
    public Stream<Listed> open() {
        whenLookedThrough.run();
        boolean led = leadership.ready();
        return Stream.concat(
                        led ? open.stream() : Stream.empty(),
                        state.open().stream().map(transaction -> Situation.of(transaction, led)))
                .map(FakeGroup::listed);
    }

    @Override
    public Stream<Listed> ended() {
        return ended.stream()
                .map(transaction ->
                        listed(new Situation(transaction, Situation.Waits.NOBODY, 0, List.of(), List.of())));
    }

    private static Listed listed(Situation situation) {
        Transaction transaction = situation.transaction();
        return new Listed(
                transaction.id(), Listed.bornAt(transaction.createdAt(), transaction.decidedAt()), () -> situation);
    }

    @Override
    public OutcomeReader.Result outcome(TransactionId id) {
        return OutcomeReader.read(state, leadership.ready() ? new Table() : null, id);
    }

    /** Of the leader's term; it holds what is shown. */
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
            return shown.containsKey(id);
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
        return shown.size();
    }

    /** What the log answers about its members. */
    void hasMembers(@Nullable String obstacle, String... replicas) {
        members = new Log.Members(new TreeSet<>(List.of(replicas)), obstacle);
    }

    /** What the log was asked about its members: a node and its replica. */
    List<String> settled() {
        return settled;
    }

    /** To whom the leadership was to go. */
    List<String> handedOver() {
        return handedOver;
    }

    @Override
    public void handOver(Predicate<String> to) {
        nodes.stream().filter(to).forEach(handedOver::add);
    }

    @Override
    public void renewTerm() {
        handOver(any -> true);
    }

    /** The log below. */
    Log log() {
        return new FakeLog();
    }

    private final class FakeLog implements Log {
        @Override
        public void append(BatchId id, long term, List<LogRecord> batch) {
            if (!batch.stream().allMatch(LogRecord.OfCluster.class::isInstance)) {
                throw new UnsupportedOperationException("Only changes of the cluster are written in these tests");
            }
            batch.forEach(record -> apply(record, term));
        }

        @Override
        public void listen(Listener listener) {}

        @Override
        public GroupState state() {
            return state;
        }

        @Override
        public long appliedIndex() {
            return appliedIndex;
        }

        @Override
        public long staleMillis() {
            return staleMillis;
        }

        @Override
        public Leadership leadership() {
            return leadership;
        }

        @Override
        public Status status() {
            Role role = leadership.ready() ? Role.LEADER : Role.FOLLOWER;
            List<Replica> replicas = nodes.stream()
                    .map(node -> node.equals(self)
                            ? new Replica(node, node, role, appliedIndex, 0L)
                            : new Replica(node, node, Role.UNKNOWN, null, null))
                    .toList();
            return new Status(leadership, caughtUp, true, replicas);
        }

        @Override
        public String replica() {
            return self;
        }

        @Override
        public CompletionStage<?> handOver(Predicate<String> to) {
            throw new UnsupportedOperationException("A transfer must drain the group first");
        }

        @Override
        public CompletionStage<Members> settle(String node, @Nullable String replica) {
            settled.add(node + " " + replica);
            return CompletableFuture.completedFuture(members);
        }
    }
}
