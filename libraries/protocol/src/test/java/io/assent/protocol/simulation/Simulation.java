package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of coordinators, participants, databases and initiators. The first phase injects faults and checks the
 * safety invariants. The system is then healed, which ends all faults, and every transaction must finish.
 */
final class Simulation {

    private static final long LONGEST_HEALING = 90_000;
    private static final long FIRST_CALLS = 400;

    private final Scheduler scheduler;
    private final RunConfig config;
    private final Hooks hooks;
    private final Trace trace;
    private final InvariantChecker checker = new InvariantChecker();
    private final Network network;
    private final RaftGroup raft;
    private final Gateways gateways;
    private final FaultInjector injector;
    private final List<Clock> clocks = new ArrayList<>();
    private final List<CoordinatorNode> nodes = new ArrayList<>();
    private final List<AcceptorProcess> acceptors = new ArrayList<>();
    private final AcceptorList acceptorList;
    private final List<List<ParticipantProcess>> participants = new ArrayList<>();
    private final List<Database> databases = new ArrayList<>();
    private final List<Initiator> initiators = new ArrayList<>();
    private final Map<Integer, TransactionId> effectOf = new LinkedHashMap<>();
    private final Map<Integer, Long> deltaOf = new LinkedHashMap<>();
    private int effects;
    private boolean healed;

    /** The statistics of a successful run. */
    record Result(long events, long fingerprint, long virtualMillis, Map<String, Integer> moments) {}

    Simulation(Scheduler scheduler, RunConfig config, Hooks hooks, boolean traced) {
        this.scheduler = scheduler;
        this.config = config;
        this.hooks = hooks;
        trace = new Trace(scheduler, traced);
        int processes = config.participants() * config.instances();
        network = new Network(scheduler, config.wire(), config.nodes() + processes + 2);
        raft = new RaftGroup(scheduler, network, config.nodes(), new Wiring());
        injector = new FaultInjector(this);
        gateways = new Gateways(this);
        for (Replica replica : raft.replicas()) {
            Clock clock = addClock(scheduler.between(0, 400));
            nodes.add(new CoordinatorNode(replica, this, clock));
            acceptors.add(new AcceptorProcess(this, replica.id));
        }
        acceptorList = new AcceptorList(acceptors.stream()
                .map(acceptor -> new AcceptorList.Entry(acceptor.id(), ""))
                .toList());
        int place = config.nodes();
        for (int p = 0; p < config.participants(); p++) {
            String name = "bank-" + (char) ('a' + p);
            Database database = new Database(name, checker, hooks, scheduler);
            databases.add(database);
            DatabaseDriver resource = new DatabaseDriver(
                    this,
                    database,
                    config.trouble().serverDatabase(),
                    config.trouble().boundConnections());
            List<ParticipantProcess> instances = new ArrayList<>();
            for (int i = 0; i < config.instances(); i++) {
                addClock(0);
                instances.add(new ParticipantProcess(this, name, i, place++, resource));
            }
            participants.add(instances);
        }
    }

    private Clock addClock(long offset) {
        Clock clock = new Clock(scheduler, offset);
        if (config.faults().drifting()) {
            clock.drift(scheduler.between(50, 200) / 100.0);
        }
        clocks.add(clock);
        return clock;
    }

    private final class Wiring implements RaftGroup.Host {
        @Override
        public void gained(Replica replica, long term) {
            nodes.get(replica.id).gained(term);
        }

        @Override
        public void lost(Replica replica) {
            nodes.get(replica.id).lost();
        }

        @Override
        public void suffixLost(Replica replica) {
            trace.moment("suffix of a deposed leader lost");
        }

        @Override
        public void installed(Replica replica) {
            trace.moment("snapshot installed");
        }

        @Override
        public void apply(Replica replica, int index, Replica.Entry entry) {
            nodes.get(replica.id).apply(index, entry);
        }
    }

    // A run.

    Result run(int budget) {
        start();
        for (int i = 0; i < config.transactions(); i++) {
            Initiator initiator = addInitiator();
            initiator.plan();
            scheduler.after(
                    FIRST_CALLS + scheduler.between(0, config.transactions() * 120L), "start", initiator::start);
        }
        injector.start();
        readOften();
        while (scheduler.executed() < budget && scheduler.step()) {
            if (scheduler.executed() % 64 == 0 && initiators.stream().allMatch(Initiator::isOver)) {
                break;
            }
        }
        heal();
        converge();
        return new Result(scheduler.executed(), scheduler.fingerprint(), scheduler.now(), trace.moments());
    }

    void start() {
        raft.start();
        scheduler.after(
                scheduler.between(5, 30),
                "first election",
                () -> raft.campaign(raft.replicas().get(0)));
        for (ParticipantProcess process : processes()) {
            scheduler.after(scheduler.between(1_000, 3_000), "recover", () -> process.recover(0));
        }
    }

    Initiator addInitiator() {
        Initiator initiator = new Initiator(this, initiators.size() + 1, places() - 1 - initiators.size() % 2);
        initiators.add(initiator);
        return initiator;
    }

    /** Periodically reads the outcome of a random transaction from a random node. */
    private void readOften() {
        scheduler.after(scheduler.between(20, 150), "read", this::readOften);
        read(anyNode());
    }

    private void read(CoordinatorNode node) {
        List<TransactionId> known = checker.born();
        if (!known.isEmpty()) {
            int youngest = known.size() - 1;
            int back = scheduler.below(scheduler.chance(0.7) ? Math.min(6, known.size()) : known.size());
            node.read(known.get(youngest - back));
        }
    }

    /** Schedules outcome reads on a node whose leader has just been deposed. */
    void scheduleReads(CoordinatorNode node) {
        for (int i = 0; i < 6 && !healed; i++) {
            scheduler.after(scheduler.between(0, 60), "read", () -> read(node));
        }
    }

    void heal() {
        healed = true;
        trace.moment("healed");
        injector.heal();
        network.heal();
        clocks.forEach(Clock::heal);
        nodes.forEach(this::restart);
        processes().forEach(this::restart);
    }

    /** Runs until the system has converged, and adds the final balances to the trace. */
    void finish() {
        converge();
        for (Database database : databases) {
            trace.line(database.participant(), () -> "has " + database.total());
        }
    }

    private void converge() {
        long end = scheduler.now() + LONGEST_HEALING;
        long next = scheduler.now() + 1_000;
        while (scheduler.now() < end) {
            if (!scheduler.step()) {
                break;
            }
            if (scheduler.now() >= next) {
                next += 500;
                if (unsettled() == null) {
                    finalChecks();
                    return;
                }
            }
        }
        throw new Violation("I5", "not settled " + LONGEST_HEALING + " ms after healing: " + unsettled());
    }

    /** Returns the reason why the system has not converged, or null if it has. */
    private @Nullable String unsettled() {
        for (Initiator initiator : initiators) {
            if (!initiator.isOver()) {
                return initiator.name() + " has no answer";
            }
        }
        List<CoordinatorNode> present = present();
        Replica first = present.get(0).replica();
        for (CoordinatorNode node : present) {
            Replica replica = node.replica();
            boolean even = replica.appliedIndex == replica.commitIndex && replica.appliedIndex == first.appliedIndex;
            if (!even || !node.state().open().isEmpty() || !node.isIdle()) {
                return node.name() + " has open transactions: " + node.state().open() + node.busyWith();
            }
        }
        for (Database database : databases) {
            if (!database.isQuiet()) {
                return database.toString();
            }
        }
        for (ParticipantProcess process : processes()) {
            if (!process.isQuiet()) {
                return process.name() + " is busy";
            }
        }
        for (TransactionId id : checker.born()) {
            if (config.faults().upgrades()
                    && id.protocol().asksAcceptors()
                    && !first.state().floor().covers(id)) {
                return "the floor has not passed " + id;
            }
        }
        return checker.unfinished();
    }

    /** I10 and I15: the replicas are equal, and only successful calls of committed branches changed the balances. */
    private void finalChecks() {
        byte[] expected = Replica.write(present().get(0).state());
        for (CoordinatorNode node : present()) {
            if (!Arrays.equals(expected, Replica.write(node.state()))) {
                throw new Violation("I10", "replicas differ at the end");
            }
        }
        long total = databases.stream().mapToLong(Database::total).sum();
        long due = 0;
        for (Map.Entry<Integer, TransactionId> entry : effectOf.entrySet()) {
            TransactionTruth truth = checker.truth(entry.getValue());
            boolean committed = truth.branches().values().stream()
                    .anyMatch(b -> b.committed && b.answered.contains(entry.getKey()));
            due += committed ? deltaOf.getOrDefault(entry.getKey(), 0L) : 0;
        }
        if (total != due) {
            throw new Violation("I15", "there is " + total + ", there should be " + due);
        }
    }

    /** Returns all nodes except one whose acceptor was wiped, which must not rejoin with its old identity (Q1). */
    private List<CoordinatorNode> present() {
        return nodes.stream().filter(node -> !isRefused(node)).toList();
    }

    private boolean isRefused(CoordinatorNode node) {
        return acceptors.get(node.id()).isWiped() && !hooks.comesBackWiped();
    }

    void restart(CoordinatorNode node) {
        if (isRefused(node)) {
            trace.moment("a node whose acceptor was wiped is refused");
        } else if (!node.replica().up) {
            trace.line(node.name(), () -> "starts again");
            raft.restart(node.replica());
            acceptors.get(node.id()).restart();
        }
    }

    AcceptorProcess acceptor(int place) {
        return acceptors.get(place);
    }

    AcceptorList acceptorList() {
        return acceptorList;
    }

    int placeOf(AcceptorId acceptor) {
        return acceptorList.indexOf(acceptor);
    }

    void restart(ParticipantProcess process) {
        if (!process.isUp()) {
            process.restart();
        }
    }

    // Shared components.

    Scheduler scheduler() {
        return scheduler;
    }

    RunConfig config() {
        return config;
    }

    Hooks hooks() {
        return hooks;
    }

    Trace trace() {
        return trace;
    }

    InvariantChecker checker() {
        return checker;
    }

    Network network() {
        return network;
    }

    Gateways gateways() {
        return gateways;
    }

    RaftGroup raft() {
        return raft;
    }

    FaultInjector injector() {
        return injector;
    }

    boolean isHealed() {
        return healed;
    }

    double unknownAppend() {
        return healed ? 0 : config.trouble().unknownAppend();
    }

    double databaseError() {
        return healed ? 0 : config.trouble().databaseError();
    }

    double crashAtPrepared() {
        return healed ? 0 : config.trouble().participantCrash() * 0.06;
    }

    long lingering() {
        return healed
                ? Math.min(100, config.trouble().lingering())
                : config.trouble().lingering();
    }

    Clock clock(int place) {
        return clocks.get(place);
    }

    int places() {
        return config.nodes() + config.participants() * config.instances() + 2;
    }

    List<CoordinatorNode> nodes() {
        return nodes;
    }

    List<ParticipantProcess> processes() {
        return participants.stream().flatMap(List::stream).toList();
    }

    CoordinatorNode anyNode() {
        return nodes.get(scheduler.below(nodes.size()));
    }

    /** Returns whether a node can reach fewer nodes than a majority. */
    boolean isInMinority(CoordinatorNode node) {
        int reached = 0;
        for (CoordinatorNode other : nodes) {
            boolean talks = !network.isCut(node.id(), other.id()) && !network.isCut(other.id(), node.id());
            reached += other == node || (talks && other.replica().up) ? 1 : 0;
        }
        return reached <= nodes.size() / 2;
    }

    /** Usually returns the leader, and otherwise a random node. */
    CoordinatorNode leaderOrAny() {
        if (scheduler.chance(0.8)) {
            for (CoordinatorNode node : nodes) {
                if (node.isReady()) {
                    return node;
                }
            }
        }
        return anyNode();
    }

    ParticipantProcess anyProcess(int participant) {
        List<ParticipantProcess> instances = participants.get(participant);
        return instances.get(scheduler.chance(0.85) ? 0 : scheduler.below(instances.size()));
    }

    /** Picks a message's recipient: usually the member's instance, but sometimes another with the same database. */
    ParticipantProcess processAt(Member member, Message message, int attempt) {
        List<ParticipantProcess> instances =
                participants.get(member.participant().charAt(5) - 'a');
        ParticipantProcess own = instances.stream()
                .filter(process -> process.endpoint().equals(member.endpoint()))
                .findFirst()
                .orElseThrow();
        boolean secondPhase = !(message instanceof Message.Prepare) && !(message instanceof Message.CommitOnePhase);
        // If the database binds a prepared branch to its connection, only the preparing instance can finish it.
        boolean onePhase = message instanceof Message.CommitOnePhase;
        double elsewhere = secondPhase ? attempt > 2 ? 0.5 : 0.1 : onePhase && attempt > 5 ? 0.3 : 0.03;
        if (instances.size() > 1 && scheduler.chance(elsewhere)) {
            return instances.get(scheduler.below(instances.size()));
        }
        return own;
    }

    /**
     * Returns whether an operator rolls back an in-doubt branch of an expired transaction, which happens after healing.
     * That is safe, because a transaction cannot expire before all its committed branches have acknowledged.
     */
    boolean operatorRollsBack(TransactionId id, String participant) {
        if (!healed) {
            return false;
        }
        if (checker.truth(id).commits(participant)) {
            throw new Violation("I13", participant + " is to commit " + id + ", which was forgotten");
        }
        trace.moment("operator settled an expired branch");
        return true;
    }

    int nextEffect() {
        return ++effects;
    }

    void answered(TransactionId id, Database.Effect effect) {
        effectOf.put(effect.id(), id);
        deltaOf.put(effect.id(), effect.delta());
    }

    List<Database> databases() {
        return databases;
    }

    /** Returns the amount that the answered calls of a branch add to its database's total. */
    long amountOf(TransactionTruth.Branch branch) {
        return branch.answered.stream()
                .mapToLong(call -> deltaOf.getOrDefault(call, 0L))
                .sum();
    }

    // Trace formatting.

    String name(TransactionId id) {
        return trace.name(id);
    }

    String describe(Message message) {
        return TraceFormatter.of(this, message);
    }

    String describe(Reply reply) {
        return TraceFormatter.of(this, reply);
    }

    String describe(LogRecord record) {
        return TraceFormatter.of(this, record);
    }
}
