package io.assent.protocol.simulation;

import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.LogRecord;
import java.util.List;

/** Injects crashes, partitions, elections, log compactions and clock jumps until the simulation is healed. */
final class FaultInjector {

    private static final long PACE = 100;

    private final Simulation world;
    private final Scheduler scheduler;
    private final RunConfig.FaultRates trouble;
    private boolean healed;
    private boolean wiped;

    FaultInjector(Simulation world) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.trouble = world.config().trouble();
    }

    void start() {
        scheduler.after(PACE, "nemesis", this::injectFaults);
    }

    private void injectFaults() {
        if (healed) {
            return;
        }
        scheduler.after(PACE, "nemesis", this::injectFaults);
        if (scheduler.chance(trouble.nodeCrash() * 0.04)) {
            killNode();
        }
        if (scheduler.chance(world.config().mix().outage() * 0.01)) {
            killAllNodes();
        }
        if (scheduler.chance(trouble.participantCrash() * 0.05)) {
            killParticipant();
        }
        if (scheduler.chance(trouble.partition() * 0.06)) {
            cut();
        }
        if (scheduler.chance(trouble.election() * 0.08)) {
            world.raft().campaign(candidate());
        }
        if (world.config().faults().http().enlisting() && scheduler.chance(trouble.election() * 0.04)) {
            handOver();
        }
        if (scheduler.chance(trouble.compaction() * 0.15)) {
            Replica replica = any(world.raft().replicas());
            if (replica.up) {
                replica.compact();
                world.trace().moment("log compacted");
            }
        }
        if (scheduler.chance(world.config().faults().jumps() * 0.08)) {
            jump(any(world.nodes()));
        }
        if (scheduler.chance(world.config().faults().wipe() * 0.01)) {
            wipe(any(world.nodes()));
        }
    }

    /**
     * Lets a leader pass its transactions on. The transfer does not wait for their records and may fail, and the leader
     * keeps serving requests. A real leader avoids all of that only to abort fewer transactions.
     */
    private void handOver() {
        LeaderProcess leader = world.leaderOrAny().leader();
        if (leader == null || !leader.isAlive()) {
            return;
        }
        for (LeaderProcess.Entry entry : leader.entries()) {
            Step step = world.hooks().handOver(entry.role());
            if (step != null) {
                if (step.append().stream().anyMatch(LogRecord.Enlisted.class::isInstance)) {
                    world.trace().moment("enlisted branches are passed on");
                }
                leader.advance(entry, step, false);
            }
        }
        if (scheduler.chance(0.5)) {
            campaignSoon();
        }
    }

    private void campaignSoon() {
        scheduler.after(
                scheduler.between(0, 100),
                "campaign",
                () -> world.raft().campaign(any(world.raft().replicas())));
    }

    /** Sets a node's wall clock to a wrong time. */
    private void jump(CoordinatorNode node) {
        long farthest = world.config().faults().farthest();
        boolean forwards = node.clock().set(scheduler.between(-farthest, farthest));
        world.trace().moment(forwards ? "a wall clock jumped forwards" : "a wall clock jumped backwards");
    }

    /** Deletes an acceptor's storage, at most once per run, because three acceptors tolerate only one loss. */
    void wipe(CoordinatorNode node) {
        boolean listed = world.nodes().stream()
                .anyMatch(other -> !other.state().acceptors().all().isEmpty());
        if (healed || wiped || !listed) {
            return;
        }
        wiped = true;
        kill(node);
        world.acceptor(node.id()).wipe();
        world.trace().line(node.name(), () -> "has lost what its acceptor knew");
        world.trace().moment("an acceptor's directory was wiped");
    }

    /** Wipes the acceptor of another node, and may also kill the leader, which alone knows the outcome. */
    void wipeBeside(CoordinatorNode leader) {
        wipe(world.nodes()
                .get((leader.id() + 1 + scheduler.below(world.nodes().size() - 1))
                        % world.nodes().size()));
        if (scheduler.chance(0.6)) {
            scheduler.after(scheduler.between(0, 4), "kill leader", () -> kill(leader));
        }
    }

    /** Picks a random candidate, preferring a node on which a deposed leader is still running. */
    private Replica candidate() {
        for (CoordinatorNode node : world.nodes()) {
            if (node.hasDeposedLeader() && scheduler.chance(0.6)) {
                return node.replica();
            }
        }
        return any(world.raft().replicas());
    }

    private <T> T any(List<T> list) {
        return list.get(scheduler.below(list.size()));
    }

    private void killNode() {
        kill(scheduler.chance(0.5) ? world.leaderOrAny() : any(world.nodes()));
    }

    void kill(CoordinatorNode node) {
        if (!healed && node.replica().up) {
            node.crash(scheduler.below(3));
            world.trace().moment("coordinator killed");
            scheduler.after(scheduler.between(50, 3_000), "restart node", () -> world.restart(node));
        }
    }

    void killAllNodes() {
        world.trace().moment("all coordinators killed");
        long length = scheduler.between(1_000, 8_000);
        for (CoordinatorNode node : world.nodes()) {
            if (node.replica().up) {
                node.crash(scheduler.below(3));
                scheduler.after(length + scheduler.between(0, 500), "restart node", () -> world.restart(node));
            }
        }
    }

    /** Disconnects a participant from all coordinators, and briefly drops their messages to some other participants. */
    void strand(int participant) {
        if (healed) {
            return;
        }
        world.trace().moment("voter stranded");
        long length = scheduler.between(1_500, 4_000);
        for (CoordinatorNode node : world.nodes()) {
            cut(participant, node.id(), length);
            cut(node.id(), participant, length);
        }
        for (int other = world.nodes().size(); other < world.places() - 2; other++) {
            if (other != participant && scheduler.chance(0.5)) {
                long shorter = scheduler.between(800, 2_000);
                for (CoordinatorNode node : world.nodes()) {
                    cut(node.id(), other, shorter);
                }
            }
        }
    }

    private void killParticipant() {
        ParticipantProcess process = any(world.processes());
        if (process.isUp()) {
            process.crash();
            world.trace().moment("participant killed");
            scheduler.after(scheduler.between(20, 1_000), "restart participant", () -> world.restart(process));
        }
    }

    /** Cuts a link in one or both directions, or many links of one node. */
    private void cut() {
        int from = scheduler.below(world.places());
        int to = scheduler.below(world.places());
        int kind = scheduler.below(4);
        long length = scheduler.between(100, 4_000);
        world.trace().moment("network cut");
        switch (kind) {
            case 0 -> cut(from, to, length);
            case 1 -> {
                cut(from, to, length);
                cut(to, from, length);
            }
            case 2 -> {
                int node = world.leaderOrAny().id();
                boolean answersOnly = scheduler.chance(0.5);
                for (int other = world.nodes().size(); other < world.places() - 2; other++) {
                    cut(other, node, length);
                    if (!answersOnly) {
                        cut(node, other, length);
                    }
                }
            }
            default -> {
                int node = world.leaderOrAny().id();
                for (int other = 0; other < world.places(); other++) {
                    if (other != node && (other < world.nodes().size() || scheduler.chance(0.3))) {
                        cut(node, other, length);
                        cut(other, node, length);
                    }
                }
            }
        }
    }

    private void cut(int from, int to, long length) {
        world.network().cut(from, to, true);
        scheduler.after(length, "mend", () -> world.network().cut(from, to, false));
    }

    // Faults at the most vulnerable points of the protocols.

    /** May kill all coordinators just after a participant has pre-committed. */
    void coordinatorsMayFail() {
        if (!healed && scheduler.chance(world.config().mix().outage() * 0.05)) {
            killAllNodes();
        }
    }

    /** May disconnect a participant from the coordinators just after it has voted. */
    void voterMayBeStranded(int place) {
        if (!healed && scheduler.chance(world.config().mix().outage() * 0.04)) {
            scheduler.after(30, "strand", () -> strand(place));
        }
    }

    /** May kill a leader that has learned an outcome from the acceptors but has not logged it yet. */
    void leaderMayDie(CoordinatorNode node) {
        if (!healed && scheduler.chance(trouble.nodeCrash() * 0.2)) {
            scheduler.after(scheduler.between(0, 4), "kill leader", () -> kill(node));
        }
        if (!healed && scheduler.chance(world.config().faults().wipe() * 0.1)) {
            wipeBeside(node);
        }
    }

    /** May kill a node during an unflushed write, if torn writes are enabled. */
    void writerMayDie(int node) {
        if (!healed && world.config().faults().torn() && scheduler.chance(0.004)) {
            scheduler.after(
                    scheduler.between(0, 2),
                    "kill writer",
                    () -> kill(world.nodes().get(node)));
        }
    }

    /** May change the leader just after an enlistment, which may exist only in the leader's memory. */
    void leaderMayChange() {
        if (!healed && scheduler.chance(trouble.election() * 0.04)) {
            campaignSoon();
        }
        if (!healed && scheduler.chance(trouble.election() * 0.08)) {
            scheduler.after(scheduler.between(0, 30), "hand over", this::handOver);
        }
    }

    void heal() {
        healed = true;
    }
}
