package io.assent.protocol.simulation;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.coordinator.Timer;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the leader of one term, with its in-memory table of transactions. It can keep running after it is deposed,
 * and its records can then be appended in a later term of the same node.
 */
final class LeaderProcess implements LeaderTable {

    private static final long ABORT_NOTICE = 3_000;
    private static final long PRE_COMMIT_NOTICE = 1_500;

    final long term;
    private final CoordinatorNode node;
    private final Simulation world;
    private final Scheduler scheduler;
    private final NavigableMap<TransactionId, Entry> table = new TreeMap<>();
    private final AppendPipeline pipeline;
    private final AcceptorClient acceptorClient;
    private boolean alive = true;
    private long issued = -1;

    /** An enlist request that waits for its record to be applied. */
    private record Enlisted(LogRecord record, Consumer<Response> response) {}

    /** A transaction in the table. */
    static final class Entry {
        private CoordinatorRole role;
        private final List<Consumer<Response>> waiters = new ArrayList<>();
        private final List<Runnable> deferred = new ArrayList<>();
        /** The deadline in simulation time, which jumps of the wall clock do not affect. */
        private final long due;

        private @Nullable Consumer<ApplyResult> begun;
        private final List<Enlisted> enlisted = new ArrayList<>();

        Entry(CoordinatorRole role, long due) {
            this.role = role;
            this.due = due;
        }

        CoordinatorRole role() {
            return role;
        }
    }

    LeaderProcess(CoordinatorNode node, long term, Simulation world) {
        this.node = node;
        this.term = term;
        this.world = world;
        this.scheduler = world.scheduler();
        acceptorClient = new AcceptorClient(this, node, world);
        pipeline = new AppendPipeline(node, term, world, this::isAlive, this::applied);
    }

    // The table.

    @Override
    public long term() {
        return term;
    }

    @Override
    public long issuedSequence() {
        return issued;
    }

    @Override
    public boolean contains(TransactionId id) {
        return table.containsKey(id);
    }

    @Nullable
    Entry entry(TransactionId id) {
        return table.get(id);
    }

    @Override
    public Set<TransactionId> ids() {
        return Set.copyOf(table.keySet());
    }

    List<Entry> entries() {
        return new ArrayList<>(table.values());
    }

    boolean isAlive() {
        return alive;
    }

    boolean isIdle() {
        return table.isEmpty() && pipeline.isEmpty();
    }

    @Override
    public String toString() {
        return " in hand: "
                + table.values().stream()
                        .map(entry -> world.name(entry.role.id()) + " " + entry.role.phase() + " asks "
                                + entry.role.pendingRequests())
                        .toList();
    }

    /** Stops this leader without clearing its table. */
    void retire() {
        if (alive) {
            alive = false;
            table.values().forEach(entry -> finish(entry, Response.RETRY));
        }
    }

    /** Called when the term ends, even if this leader has not noticed yet. */
    void deposed() {
        world.hooks().deposed(table);
    }

    private GroupState state() {
        return node.state();
    }

    long now() {
        return node.clock().wall();
    }

    // Startup and takeover.

    void start() {
        if (state().founded() == null) {
            byte[] key = new byte[IncarnationKey.LENGTH];
            key[0] = (byte) scheduler.below(100);
            append(new LogRecord.Founded(
                    scheduler.between(1, 1_000_000),
                    new IncarnationKey(key),
                    0,
                    List.of(new SlotRange(0, SlotRange.SLOTS - 1))));
        }
        for (OpenTransaction open : new ArrayList<>(state().open())) {
            scheduler.after(scheduler.between(0, 40), "take over", () -> takeOverFound(open.id()));
        }
        new RetentionTask(this, node, world).start();
        if (world.config().mix().paxos() > 0) {
            append(new LogRecord.Acceptors(world.acceptorList()));
            scheduler.after(scheduler.between(500, 1_000), "ask acceptors", acceptorClient::pollAcceptors);
        }
    }

    private void takeOverFound(TransactionId id) {
        OpenTransaction open = state().open(id);
        boolean found = open != null && id.birthTerm() < term && !table.containsKey(id);
        if (alive && found && world.hooks().claims(open)) {
            takeOver(open);
        }
    }

    Entry takeOver(OpenTransaction open) {
        long deadline = world.hooks().deadline(open, now());
        world.trace().moment("take-over of " + open.phase());
        if (!open.enlisted().isEmpty()) {
            world.trace().moment("take-over with enlisted branches");
        }
        if (deadline < open.deadline()) {
            world.trace().moment("a leader does not wait for the deadline of a clock that was ahead");
        }
        Origin origin = origin(open.id(), open.createdAt(), deadline, null);
        Step step = world.hooks().takeOver(open, origin, acceptorClient.place());
        return adopt(step);
    }

    Origin origin(TransactionId id, long createdAt, long deadline, @Nullable String key) {
        String digest = key == null ? null : "d";
        return new Origin(id, term, world.config().intent(), createdAt, deadline, key, digest);
    }

    Entry adopt(Step step) {
        Entry entry = enter(step.next());
        advance(entry, step, true);
        return entry;
    }

    private Entry enter(CoordinatorRole role) {
        long left = role.origin().deadline() - now();
        Entry entry = new Entry(role, scheduler.now() + node.clock().lasts(left));
        table.put(role.id(), entry);
        return entry;
    }

    AcceptorClient acceptorClient() {
        return acceptorClient;
    }

    // Requests.

    /** Begins a transaction. The consumer receives its ID, or null if the client should retry. */
    void begin(@Nullable String key, Protocol protocol, Consumer<@Nullable TransactionId> response) {
        LogRecord.Founded founded = state().founded();
        boolean listed =
                protocol != Protocol.PAXOS_COMMIT || state().acceptors().of(term) != null;
        if (founded == null || !listed) {
            response.accept(null);
            return;
        }
        GroupState.KeyedBegin before = key == null ? null : state().findByKey(key);
        if (before != null) {
            world.trace().moment("begin repeated by key");
            response.accept(before.transaction());
            return;
        }
        TransactionId id = TransactionId.issue(
                new TransactionId.Birth(
                        0, founded.incarnation(), world.hooks().birthTerm(term, node.replica().term), issued + 1),
                protocol,
                scheduler.bits(),
                founded.key());
        world.checker().issued(id);
        acceptorClient.begun(id);
        world.trace().line(node.name(), () -> "begins " + world.trace().name(id));
        Origin origin = origin(id, now(), now() + world.config().timeout(), key);
        Step step = world.hooks().begin(origin, acceptorClient.place());
        Entry entry = enter(step.next());
        issued++;
        if (key == null || !world.hooks().awaitsKeyedBegin()) {
            advance(entry, step, true);
            response.accept(id);
        } else {
            entry.begun = result -> response.accept(keyed(key));
            advance(entry, step, true);
        }
    }

    /** Returns the transaction that holds the key, which determines the response to a begin request. */
    private @Nullable TransactionId keyed(String key) {
        GroupState.KeyedBegin holder = alive ? state().findByKey(key) : null;
        return holder == null ? null : holder.transaction();
    }

    void enlist(TransactionId id, Member member, Consumer<Response> response) {
        request(id, new CoordinatorEvent.Enlisted(member), response);
    }

    void commit(TransactionId id, @Nullable List<CommitMember> branches, Consumer<Response> response) {
        request(id, new CoordinatorEvent.CommitRequested(branches), response);
    }

    void abort(TransactionId id, AbortReason.Code reason, Consumer<Response> response) {
        request(id, new CoordinatorEvent.AbortRequested(AbortReason.of(reason)), response);
    }

    private void request(TransactionId id, CoordinatorEvent event, Consumer<Response> response) {
        Entry entry = table.get(id);
        OpenTransaction open = entry == null ? state().open(id) : null;
        if (open != null) {
            entry = takeOver(open);
        }
        if (entry == null) {
            entry = acceptorClient.recoverIfLost(id);
        }
        if (entry == null) {
            response.accept(node.responseFromState(id));
            return;
        }
        Entry found = entry;
        Step step = world.hooks().lead(entry.role, event, now());
        if (step.rejection() == RequestRefusal.ADOPTING || world.hooks().holds(this, entry.role, step)) {
            entry.deferred.add(() -> request(id, event, response));
        } else if (step.rejection() != null) {
            response.accept(
                    step.rejection() == RequestRefusal.ALREADY_COMMITTED ? Response.COMMITTED : Response.REFUSED);
        } else if (event instanceof CoordinatorEvent.Enlisted) {
            advance(found, step, true);
            if (step.append().isEmpty() || !world.hooks().awaitsEnlistment()) {
                response.accept(Response.DONE);
            } else {
                found.enlisted.add(new Enlisted(step.append().get(0), response));
            }
        } else {
            entry.waiters.add(response);
            advance(found, step, false);
            reached(found);
        }
    }

    // Steps.

    void advance(Entry entry, Step step, boolean first) {
        CoordinatorRole before = entry.role;
        CoordinatorRole next = step.next();
        entry.role = next;
        step.append().forEach(this::append);
        if (step.append().stream().anyMatch(LogRecord.Decided.class::isInstance)) {
            world.trace().moment("DECIDE dispatched");
        }
        if (step.append().stream().anyMatch(LogRecord.Learned.class::isInstance)) {
            world.injector().leaderMayDie(node);
        }
        for (Message message : step.send()) {
            deliver(message, 0);
        }
        for (ReplicaRequest asked : step.requests()) {
            acceptorClient.consult(next.id(), asked, 0);
        }
        if (next.phase() == Phase.DEPOSED) {
            world.trace().moment("leader learned from a record that it is deposed");
            node.replaced(this);
            return;
        }
        setAlarm(entry, first || before.timer() != next.timer());
        if (next.phase() != Phase.ADOPTING && !entry.deferred.isEmpty()) {
            List<Runnable> again = new ArrayList<>(entry.deferred);
            entry.deferred.clear();
            again.forEach(Runnable::run);
        }
        if (next.reason() != null && before.reason() == null) {
            world.trace()
                    .moment("aborts: " + next.reason().code()
                            + (next.reason().message() == null
                                    ? ""
                                    : " " + next.reason().message()));
        }
        reached(entry);
        if (world.hooks().leaves(next) && table.get(next.id()) == entry) {
            table.remove(next.id());
            finish(entry, node.responseFromState(next.id()));
        }
    }

    private void setAlarm(Entry entry, boolean fresh) {
        CoordinatorRole role = entry.role;
        if (!fresh) {
            return;
        }
        switch (role.timer()) {
            case DEADLINE -> alarm(role.id(), role.timer(), entry.due - scheduler.now());
            case ABORT_NOTICE -> alarm(role.id(), role.timer(), scheduler.between(200, ABORT_NOTICE));
            case PRE_COMMIT_NOTICE -> alarm(role.id(), role.timer(), scheduler.between(200, PRE_COMMIT_NOTICE));
            case NONE -> {}
        }
    }

    private void alarm(TransactionId id, Timer timer, long delay) {
        scheduler.after(delay, "alarm", () -> {
            Entry entry = table.get(id);
            if (alive && entry != null && entry.role.timer() == timer) {
                if (timer == Timer.PRE_COMMIT_NOTICE) {
                    world.checker().preCommitTimedOut(id);
                    world.trace().moment("a leader waited in vain for a member to pre-commit");
                }
                advance(entry, world.hooks().lead(entry.role, new CoordinatorEvent.TimerFired(), now()), false);
            }
        });
    }

    private void reached(Entry entry) {
        Outcome outcome = entry.role.outcome();
        if (outcome != null && entry.role.phase() != Phase.PRE_COMMITTING) {
            finish(entry, outcome == Outcome.COMMITTED ? Response.COMMITTED : Response.ABORTED);
        }
    }

    private void finish(Entry entry, Response response) {
        completeEnlistments(entry, null, Response.RETRY);
        if (!entry.waiters.isEmpty()) {
            List<Consumer<Response>> waiting = new ArrayList<>(entry.waiters);
            entry.waiters.clear();
            node.checkResponse(entry.role.id(), response);
            waiting.forEach(waiter -> waiter.accept(response));
        }
        Consumer<ApplyResult> begun = entry.begun;
        if (begun != null && response == Response.RETRY) {
            entry.begun = null;
            begun.accept(ApplyResult.Known.DEAD);
        }
    }

    /** Responds to the enlist requests that wait for the record, or to all of them if it is null. */
    private static void completeEnlistments(Entry entry, @Nullable LogRecord applied, Response response) {
        for (Enlisted waiting : List.copyOf(entry.enlisted)) {
            if (applied == null || waiting.record().equals(applied)) {
                entry.enlisted.remove(waiting);
                waiting.response().accept(response);
            }
        }
    }

    // The log.

    void append(LogRecord record) {
        pipeline.add(record);
    }

    private void applied(LogRecord record, ApplyResult result) {
        if (!(record instanceof LogRecord.OfTransaction ofTransaction)) {
            return;
        }
        Entry entry = table.get(ofTransaction.transaction());
        if (entry == null) {
            return;
        }
        Consumer<ApplyResult> begun = entry.begun;
        entry.begun = null;
        if (begun != null) {
            begun.accept(result);
        }
        completeEnlistments(entry, record, result == ApplyResult.Known.APPLIED ? Response.DONE : Response.REFUSED);
        OpenTransaction standing = state().open(ofTransaction.transaction());
        CoordinatorEvent event = new CoordinatorEvent.Applied(ofTransaction, result, standing);
        Contradictions.requireNone(entry.role, event);
        advance(entry, world.hooks().lead(entry.role, event, now()), false);
    }

    // Messages.

    private void deliver(Message message, int attempt) {
        Entry entry = table.get(message.transaction());
        if (!alive || entry == null) {
            return;
        }
        world.checker().sent(state(), message);
        Member member = entry.role.member(message.branch()).orElse(null);
        if (member != null) {
            ParticipantProcess process = world.processAt(member, message, attempt);
            world.trace().line(node.name(), () -> "-> " + process.name() + " " + world.describe(message));
            world.network()
                    .send(
                            node.id(),
                            process.place(),
                            "message",
                            () -> process.receive(
                                    message, node.horizon(), reply -> sendReply(process, message, reply)));
        }
        scheduler.after(backoff(attempt), "send again", () -> repeat(message, attempt + 1));
    }

    long backoff(int attempt) {
        long pause = Math.min(2_000, 40L << Math.min(attempt, 6));
        return pause + scheduler.between(0, pause / 4);
    }

    private void repeat(Message message, int attempt) {
        Entry entry = table.get(message.transaction());
        if (!alive || entry == null) {
            return;
        }
        for (Message owed : entry.role.pendingMessages()) {
            if (owed.getClass() == message.getClass() && owed.branch().equals(message.branch())) {
                deliver(owed, attempt);
            }
        }
    }

    private void sendReply(ParticipantProcess process, Message message, Reply reply) {
        world.network().send(process.place(), node.id(), "reply", () -> replied(message, reply));
    }

    private void replied(Message message, Reply reply) {
        Entry entry = table.get(message.transaction());
        if (alive && entry != null) {
            CoordinatorEvent event = new CoordinatorEvent.Replied(message, reply);
            advance(entry, world.hooks().lead(entry.role, event, now()), false);
        }
        if (alive) {
            Contradictions.requireNone(message, reply, entry == null ? null : entry.role, state());
        }
    }
}
