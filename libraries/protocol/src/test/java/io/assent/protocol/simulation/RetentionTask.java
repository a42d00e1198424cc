package io.assent.protocol.simulation;

import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.Forgetting;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.simulation.LeaderProcess.Entry;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;

/** Periodically advances the horizon over old finished transactions, and the floor over decided transactions. */
final class RetentionTask {

    private final LeaderProcess leader;
    private final CoordinatorNode node;
    private final Simulation world;
    private final Scheduler scheduler;

    RetentionTask(LeaderProcess leader, CoordinatorNode node, Simulation world) {
        this.leader = leader;
        this.node = node;
        this.world = world;
        this.scheduler = world.scheduler();
    }

    void start() {
        forgetLater();
        if (world.config().faults().upgrades()) {
            settle();
        }
    }

    private void settle() {
        if (!leader.isAlive()) {
            return;
        }
        scheduler.after(scheduler.between(50, 600), "settle", this::settle);
        Faults faults = world.config().faults();
        if (node.state().version() < ClusterVersion.MINIMUM && scheduler.now() >= faults.upgradeAt()) {
            leader.append(new LogRecord.Version(ClusterVersion.MINIMUM));
        }
        if (world.config().mix().paxos() > 0) {
            leader.acceptorClient().startSettling();
        }
    }

    private void forgetLater() {
        long pause =
                scheduler.between(world.config().retention() / 6, world.config().retention() / 3);
        scheduler.after(pause, "retention", this::forget);
    }

    private void forget() {
        if (!leader.isAlive()) {
            return;
        }
        forgetLater();
        leader.acceptorClient().continueSealing();
        leader.entries().forEach(this::look);
        GroupState state = node.state();
        boolean future = state.marks().stream().anyMatch(mark -> leader.now() + 1_000 < mark.at());
        if (future) {
            world.trace().moment("a leader finds a mark of its future");
        }
        Horizon wanted = Forgetting.target(
                state,
                leader,
                mark -> mark.at() <= leader.now() - world.config().retention());
        boolean acceptors = world.config().mix().paxos() > 0;
        Horizon allowed = acceptors ? leader.acceptorClient().allow(wanted) : wanted;
        Forgetting.record(state, leader, allowed, leader.now()).ifPresent(leader::append);
    }

    /** Checks whether an earlier leader's records have finished the transaction. */
    private void look(Entry entry) {
        CoordinatorEvent event =
                new CoordinatorEvent.StatusRead(node.state().read(entry.role().id()));
        Contradictions.requireNone(entry.role(), event);
        Step step = world.hooks().lead(entry.role(), event, leader.now());
        if (step.next().settled()) {
            world.trace().moment("ended by records of an earlier leader");
        }
        leader.advance(entry, step, false);
    }
}
