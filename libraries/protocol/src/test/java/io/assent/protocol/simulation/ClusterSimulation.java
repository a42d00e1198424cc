package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
import io.assent.protocol.cluster.Placement;
import io.assent.protocol.cluster.Planner;
import io.assent.protocol.simulation.ChangingReplica.Entry;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterState;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of a cluster whose nodes, replicas, groups and slots change under faults (section 7 of the rules).
 *
 * <p>It shares virtual time and the network with {@link Simulation}, but has several groups and no participants. After
 * the faults stop, the cluster must reach its target and resolve every idempotency key.
 */
final class ClusterSimulation {

    private static final int MAX_NODES = 9;
    private static final long TICK = 25;
    private static final long FAULTS_END = 25_000;
    private static final long TIME_LIMIT = FAULTS_END + 120_000;

    final Scheduler scheduler;
    final ClusterMutant mutant;
    final Catalog configured;
    final List<ClusterHost> hosts = new ArrayList<>();
    final List<ChangingGroup> groups = new ArrayList<>();
    final ClusterChecker checker = new ClusterChecker(this);

    /** The situations that this run has come across. */
    final Set<String> reached = new TreeSet<>();

    private final List<GroupDuties> duties = new ArrayList<>();
    private final ClusterClients clients = new ClusterClients(this);
    private final ClusterOperator operator;
    private final Network network;
    private final @Nullable Consumer<String> trace;
    private final boolean zones;

    /** The keys for which no begin has returned the right transaction since the cluster reached its target. */
    private final Set<String> unresolved = new TreeSet<>(ClusterClients.KEYS);

    private Catalog seen;
    private boolean finished;

    /** Creates a run. {@code trace} receives a line for each election, configuration, crash and cluster record. */
    ClusterSimulation(long seed, ClusterMutant mutant, @Nullable Consumer<String> trace) {
        this.mutant = mutant;
        this.trace = trace;
        scheduler = new Scheduler(seed);
        operator = new ClusterOperator(this);
        double loss = pick(List.of(0.0, 0.03, 0.15));
        network = new Network(
                scheduler, new RunConfig.NetworkConfig(loss, 0.05, 0.03, 1, scheduler.between(3, 30)), MAX_NODES);
        zones = scheduler.chance(0.3);
        List<ClusterNode> nodes = IntStream.range(0, pick(List.of(1, 1, 3, 4)))
                .mapToObj(this::nodeAt)
                .toList();
        configured = Placement.initial(nodes, 1 + scheduler.below(2), pick(List.of(1, 3, 3)));
        seen = configured;
        addGroups(configured);
        nodes.forEach(node -> startNode().orElseThrow().follow());
    }

    /**
     * Runs to the end.
     *
     * @throws Violation if an invariant breaks
     */
    void run() {
        repeat(TICK, this::tick);
        repeat(2 * TICK, () -> hosts.forEach(ClusterHost::plan));
        repeat(8 * TICK, this::operate);
        scheduler.after(FAULTS_END, "heal", network::heal);
        while (!finished && scheduler.step()) {
            ClusterChecker.require(
                    scheduler.now() < TIME_LIMIT, "I27", () -> "the cluster has not converged: " + catalog());
        }
        checker.checkTarget();
    }

    private void repeat(long interval, Runnable task) {
        scheduler.after(interval, "repeat", () -> {
            task.run();
            repeat(interval, task);
        });
    }

    private void tick() {
        for (ClusterHost host : hosts) {
            if (host.up && !fault(0.3)) {
                host.follow();
            }
        }
        groups.forEach(checker::checkQuorums);
        List.copyOf(groups).forEach(ChangingGroup::tick); // A commit may add groups.
        duties.forEach(GroupDuties::tick);
        ClusterHost host = pick(hosts);
        if (host.up && fault(0.8)) {
            clients.act(host);
        }
    }

    private void operate() {
        if (fault(0.3)) {
            operator.act();
        }
        crashSometimes(pick(hosts), 0.03, "a node crashed");
        if (fault(0.03)) {
            isolate(pick(hosts));
        }
        finished = operator.followUp() && scheduler.now() > FAULTS_END && hasConverged();
    }

    private boolean hasConverged() {
        Catalog catalog = catalog();
        List<ClusterHost> listed =
                catalog.nodes().stream().map(node -> host(node.id())).toList();
        if (!Planner.isSettled(catalog)
                || !listed.stream().allMatch(host -> host.up && host.probe().epoch() == catalog.epoch())) {
            return false;
        }
        // Keys expire again if the retention is short, so each one has to resolve only once.
        unresolved.removeIf(key -> {
            Optional<TransactionId> response = clients.begin(pick(listed), key);
            return response.isPresent() && response.equals(checker.holderOf(key));
        });
        return unresolved.isEmpty();
    }

    // The nodes and groups

    /** Returns the latest committed catalog. */
    Catalog catalog() {
        return Objects.requireNonNullElse(groups.getFirst().truth.cluster().catalog(), configured);
    }

    ClusterHost host(String id) {
        return hosts.get(id.charAt(1) - '0');
    }

    private ClusterNode nodeAt(int place) {
        String id = "n" + place;
        return new ClusterNode(
                id, id, "http://" + id, id + ":1", zones ? "z" + place % 3 : null, ClusterNode.State.ACTIVE);
    }

    /** Starts an empty node, unless the run has used all node IDs. */
    Optional<ClusterHost> startNode() {
        if (hosts.size() == MAX_NODES) {
            return Optional.empty();
        }
        hosts.add(new ClusterHost(this, hosts.size(), nodeAt(hosts.size()), catalog()));
        return Optional.of(hosts.getLast());
    }

    private void addGroups(Catalog catalog) {
        while (groups.size() < catalog.groups().size()) {
            groups.add(new ChangingGroup(this, groups.size()));
            duties.add(new GroupDuties(this, groups.getLast()));
        }
    }

    /** Checks the invariants after the first commit of an entry. */
    void onCommitted(ChangingGroup group, ChangingReplica leader, Entry entry, boolean applied) {
        LogRecord record = entry.record();
        if (record instanceof LogRecord.OfTransaction of) {
            duties.get(group.number).onLogged(of.transaction());
            if (applied && record instanceof LogRecord.Enrolled enrolled && holdsKey(group, enrolled)) {
                checker.onBegun(enrolled.key(), enrolled.transaction());
            } else if (applied && record instanceof LogRecord.Decided) {
                clients.onCommitted(of.transaction());
            }
            return;
        }
        if (record instanceof LogRecord.CatalogChanged) {
            onCatalog(leader);
        } else if (record instanceof LogRecord.Released) {
            crashSometimes(leader.host, 0.04, "the source of a move was killed");
        } else if (record instanceof LogRecord.Imported page) {
            onPage(group, page);
            crashSometimes(leader.host, 0.02, "the target of a move was killed");
        }
        if (record != null && !(record instanceof LogRecord.CatalogChanged)) {
            log(() -> "group " + group.number + " commits " + record + " in term " + entry.term());
        }
        checker.checkVoters(group);
        if (record instanceof LogRecord.Imported
                || record instanceof LogRecord.Released
                || record instanceof LogRecord.HomesAdvanced
                || record instanceof LogRecord.Forgotten) {
            checker.checkSlots();
        }
    }

    private static boolean holdsKey(ChangingGroup group, LogRecord.Enrolled record) {
        GroupState.KeyedBegin holder = group.truth.findByKey(record.key());
        return holder != null && holder.transaction().equals(record.transaction());
    }

    private void onPage(ChangingGroup group, LogRecord.Imported page) {
        ClusterState state = group.truth.cluster();
        reachIf(!state.hasImported(page), "a page was rejected after a gap");
        reachIf(page.after() != null && state.hasImported(page), "a part had several pages");
        reachIf(
                state.released() != null
                        && state.released().epoch() > page.part().epoch(),
                "a page arrived after its target had released slots");
        reachIf(
                page.keys().stream()
                        .anyMatch(key -> key.transaction().group()
                                != page.keys().getFirst().transaction().group()),
                "a page had keys of several home groups");
    }

    private void onCatalog(ChangingReplica planner) {
        Catalog previous = seen;
        Catalog next = catalog();
        if (next.equals(previous)) {
            return;
        }
        seen = next;
        log(next::toString);
        addGroups(next);
        for (ClusterNode node : previous.nodes()) {
            if (next.node(node.id()).isEmpty()) {
                reach(
                        node.state() == ClusterNode.State.LOST
                                ? "a lost node was removed"
                                : "a drained node was removed");
                scheduler.after(0, "exit", () -> stopPermanently(host(node.id())));
            }
        }
        for (int number = 0; number < previous.groups().size(); number++) {
            GroupPlacement.Change before = previous.groups().get(number).change();
            GroupPlacement.Change after = next.groups().get(number).change();
            reachIf(before != null && after != null && before.adds() && !after.adds(), "an addition was reversed");
        }
        groups.forEach(checker::checkVoters);
        crashSometimes(planner.host, 0.04, "the planner was killed");
    }

    // Faults

    /** Returns true with the given probability until the faults end. */
    boolean fault(double probability) {
        return scheduler.now() < FAULTS_END && scheduler.chance(probability);
    }

    void crashSometimes(ClusterHost host, double probability, String situation) {
        if (fault(probability)) {
            reach(situation);
            scheduler.after(0, "crash", () -> {
                log(() -> host.id + " crashes");
                host.crash();
                scheduler.after(scheduler.between(30, 600), "restart", host::restart);
            });
        }
    }

    void stopPermanently(ClusterHost host) {
        log(() -> host.id + " stops permanently");
        host.crash();
        host.gone = true;
        groups.forEach(group -> group.delete(host));
    }

    private void isolate(ClusterHost host) {
        log(() -> host.id + " is isolated");
        cut(host, true);
        scheduler.after(scheduler.between(200, 2_000), "reconnect", () -> cut(host, false));
    }

    private void cut(ClusterHost host, boolean cut) {
        for (int other = 0; other < MAX_NODES; other++) {
            network.cut(host.place, other, cut && other != host.place);
            network.cut(other, host.place, cut && other != host.place);
        }
    }

    boolean connects(ClusterHost from, ClusterHost to) {
        return from.up && to.up && !network.isCut(from.place, to.place);
    }

    void send(ClusterHost from, ClusterHost to, Runnable delivery) {
        network.send(from.place, to.place, "message", () -> {
            if (to.up) {
                delivery.run();
            }
        });
    }

    // Chance and observation

    <T> T pick(List<T> choices) {
        return choices.get(scheduler.below(choices.size()));
    }

    void reach(String situation) {
        reached.add(situation);
    }

    void reachIf(boolean condition, String situation) {
        if (condition) {
            reach(situation);
        }
    }

    void log(Supplier<String> line) {
        if (trace != null) {
            trace.accept(scheduler.now() + " " + line.get());
        }
    }
}
