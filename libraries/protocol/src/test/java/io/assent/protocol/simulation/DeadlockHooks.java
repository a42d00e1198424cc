package io.assent.protocol.simulation;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.deadlock.Deadlock;
import io.assent.protocol.deadlock.ObservedWait;
import io.assent.protocol.deadlock.WaitTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Adds lock waits and deadlock detection to a simulation. Writes wait for page locks, so real deadlocks occur. Each
 * leader has a real {@link WaitTable}. Reports and verdicts cross the faulty network, and some are invented.
 */
class DeadlockHooks extends Hooks {

    private static final long POLL_MILLIS = 40;
    private static final long REPORT_MILLIS = 150;
    private static final long LATE_MILLIS = 500;

    /** Marks an invented wait. No real branch reaches this age. */
    private static final long INVENTED_AGE = 1_000_000;

    private final Simulation world;
    private final Scheduler scheduler;
    private final Map<Long, WaitTable> tablesByTerm = new TreeMap<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private final Set<String> reporting = new TreeSet<>();

    /** A unit of work that waits for a lock. */
    private record Waiter(ParticipantProcess process, int life, RunningCall running, long since, Runnable resume) {

        TransactionId transaction() {
            return running.call.transaction();
        }

        boolean isLost() {
            return process.life() != life;
        }

        List<TransactionId> blockers() {
            Database.Effect effect = running.call.effect();
            return effect == null || running.cancelled
                    ? List.of()
                    : process.database().pageHolders(effect.account(), transaction());
        }
    }

    DeadlockHooks(long seed, RunConfig.Mix mix) {
        scheduler = new Scheduler(seed);
        world = new Simulation(scheduler, RunConfig.of(scheduler, mix, Faults.of(seed, mix)), this, false);
        scheduler.after(POLL_MILLIS, "grant locks", this::grantLocks);
        scheduler.after(REPORT_MILLIS, "report waits", this::reportWaits);
    }

    Simulation simulation() {
        return world;
    }

    @Override
    void awaitLock(ParticipantProcess process, RunningCall running, Runnable resume) {
        Waiter waiter = new Waiter(process, process.life(), running, scheduler.now(), resume);
        if (waiter.blockers().isEmpty()) {
            resume.run();
        } else {
            waiters.add(waiter);
        }
    }

    @Override
    Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
        Step step = super.lead(role, event, now);
        AbortReason reason = step.next().reason();
        if (step.next().outcome() == Outcome.ABORTED && reason != null && reason.code() == AbortReason.Code.DEADLOCK) {
            world.trace().moment("aborted with reason DEADLOCK");
        }
        return step;
    }

    private void grantLocks() {
        scheduler.after(POLL_MILLIS, "grant locks", this::grantLocks);
        waiters.removeIf(Waiter::isLost);
        for (Waiter waiter : List.copyOf(waiters)) {
            if (!waiter.isLost() && waiter.blockers().isEmpty()) {
                waiters.remove(waiter);
                waiter.resume().run();
            }
        }
    }

    private Stream<Waiter> waitersAt(ParticipantProcess process) {
        return waiters.stream().filter(waiter -> waiter.process() == process && !waiter.isLost());
    }

    private void reportWaits() {
        scheduler.after(REPORT_MILLIS, "report waits", this::reportWaits);
        for (ParticipantProcess process : world.processes()) {
            List<ObservedWait> waits = waitersAt(process)
                    .map(waiter -> lockWait(waiter.transaction(), scheduler.now() - waiter.since(), waiter.blockers()))
                    .toList();
            if (!waits.isEmpty()) {
                reporting.add(process.name());
                report(process, process.name(), waits);
            } else if (reporting.remove(process.name())) {
                report(process, process.name(), waits);
            }
            if (!world.isHealed() && !world.checker().born().isEmpty() && scheduler.chance(0.1)) {
                invent(process);
            }
        }
    }

    private static ObservedWait lockWait(TransactionId waiter, long age, List<TransactionId> blockers) {
        return new ObservedWait(waiter, null, age, ObservedWait.Resource.LOCK, blockers, List.of());
    }

    /** Invents a verdict, or reports an invented cycle twice. */
    private void invent(ParticipantProcess process) {
        TransactionId one = recentTransaction();
        TransactionId other = recentTransaction();
        if (one.equals(other) || scheduler.chance(0.3)) {
            send(world.anyNode().id(), process.place(), "false verdict", () -> receiveVerdict(process, one));
            return;
        }
        List<ObservedWait> cycle =
                List.of(lockWait(one, INVENTED_AGE, List.of(other)), lockWait(other, INVENTED_AGE, List.of(one)));
        report(process, "invented", cycle);
        report(process, "invented", cycle);
    }

    private TransactionId recentTransaction() {
        List<TransactionId> born = world.checker().born();
        return born.get(born.size() - 1 - scheduler.below(Math.min(8, born.size())));
    }

    private void report(ParticipantProcess process, String instance, List<ObservedWait> waits) {
        if (!process.isUp()) {
            return;
        }
        CoordinatorNode node = world.leaderOrAny();
        send(process.place(), node.id(), "report", () -> {
            LeaderProcess leader = node.leader(); // A deposed leader responds too, until it notices.
            if (leader == null) {
                return;
            }
            WaitTable.Result result = tablesByTerm
                    .computeIfAbsent(leader.term, any -> new WaitTable())
                    .report(process.participant(), instance, waits, scheduler.now())
                    .orElseThrow();
            for (Deadlock deadlock : result.detected()) {
                boolean invented = deadlock.cycle().stream().anyMatch(wait -> wait.ageMillis() >= INVENTED_AGE);
                world.trace().moment(invented ? "invented cycle detected" : "observed cycle detected");
            }
            for (Deadlock deadlock : result.toAbort()) {
                send(node.id(), process.place(), "verdict", () -> receiveVerdict(process, deadlock.victim()));
            }
        });
    }

    /** Sends a message, and counts its faults. It adds losses and delays, because the network's own are rare. */
    private void send(int from, int to, String kind, Runnable delivery) {
        double faultRate = world.isHealed() ? 0 : 0.1;
        if (scheduler.chance(faultRate)) {
            world.trace().moment(kind + " lost");
            return;
        }
        long sent = scheduler.now();
        boolean[] delivered = {false};
        Runnable counted = () -> {
            if (delivered[0]) {
                world.trace().moment(kind + " duplicated");
            }
            if (scheduler.now() - sent >= LATE_MILLIS) {
                world.trace().moment(kind + " late");
            }
            delivered[0] = true;
            delivery.run();
        };
        scheduler.after(
                scheduler.chance(faultRate) ? LATE_MILLIS : 0,
                kind,
                () -> world.network().send(from, to, kind, counted));
    }

    /** P13: fails the victim's unit of work if it is still running, and then requests the abort. */
    private void receiveVerdict(ParticipantProcess process, TransactionId victim) {
        if (!process.isUp()) {
            return;
        }
        Optional<Waiter> waiting = waitersAt(process)
                .filter(waiter -> waiter.transaction().equals(victim))
                .findFirst();
        if (waiting.isPresent()) {
            world.trace().moment("verdict failed a unit of work");
            Waiter waiter = waiting.get();
            waiters.remove(waiter);
            waiter.running().cancelled = true;
            waiter.resume().run();
        } else if (process.database().isPrepared(victim)) {
            verdictMeetsPreparedBranch(process.database(), victim);
        }
        // The abort request must be harmless even if the verdict has failed nothing.
        if (waiting.isPresent() || scheduler.chance(0.3)) {
            requestAbort(process, victim);
        }
    }

    /** Leaves the branch prepared. A mutant overrides this method. */
    void verdictMeetsPreparedBranch(Database database, TransactionId victim) {
        world.trace().moment("verdict met a prepared branch");
    }

    private void requestAbort(ParticipantProcess process, TransactionId victim) {
        CoordinatorNode node = world.leaderOrAny();
        Consumer<Response> response = result -> world.trace().moment("abort of a victim returned " + result);
        world.network()
                .send(
                        process.place(),
                        node.id(),
                        "abort",
                        () -> node.ask(
                                leader -> leader.abort(victim, AbortReason.Code.DEADLOCK, response), victim, response));
    }
}
