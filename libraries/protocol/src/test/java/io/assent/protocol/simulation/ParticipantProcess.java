package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import io.assent.protocol.participant.ReadOnlyVotes;
import io.assent.protocol.participant.Refusal;
import io.assent.protocol.participant.Work;
import io.assent.protocol.state.Horizon;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Simulates a participant instance, which keeps branches in memory and executes their actions. */
final class ParticipantProcess {

    static final List<Protocol> PROTOCOLS = List.of(Protocol.values());

    private static final int MAX_WAITING = 12;

    private final Simulation world;
    private final Scheduler scheduler;
    private final String participant;
    private final int instance;
    private final int place;
    private final DatabaseDriver resource;
    private final InDoubtResolver resolver;
    private final BranchEnlister enlister;
    private final Map<TransactionId, Slot> slots = new TreeMap<>();
    private ReadOnlyVotes readOnlyVotes = new ReadOnlyVotes();
    private boolean up = true;
    private int life;
    private Horizon knownHorizon = Horizon.NONE;

    private record Asked(Message message, Consumer<Reply> sender) {}

    /** A branch in memory. */
    static final class Slot {
        ParticipantBranch branch;
        private Database.@Nullable Session session;
        private @Nullable RunningCall running;
        private boolean unitRuns;
        boolean lookingUp;
        boolean patient;
        long questions;
        boolean answered;
        private boolean answersPreCommit;
        int lookUps;
        private @Nullable Work lastWork;
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        private final List<Asked> asked = new ArrayList<>();

        Slot(ParticipantBranch branch) {
            this.branch = branch;
        }

        boolean isBusy() {
            return branch.operation() != null || running != null;
        }
    }

    ParticipantProcess(Simulation world, String participant, int instance, int place, DatabaseDriver resource) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.participant = participant;
        this.instance = instance;
        this.place = place;
        this.resource = resource;
        resolver = new InDoubtResolver(this, world);
        enlister = new BranchEnlister(world, place, name());
    }

    String name() {
        return instance == 0 ? participant : participant + "'";
    }

    String participant() {
        return participant;
    }

    String endpoint() {
        return "http://" + participant + "/" + instance;
    }

    Member asMember() {
        Member member = Member.of(participant, endpoint());
        return new Member(member.participant(), member.endpoint(), null, PROTOCOLS, false, null, null, null);
    }

    int place() {
        return place;
    }

    Database database() {
        return resource.database();
    }

    /** Returns a counter that increases with every crash. */
    int life() {
        return life;
    }

    /** Returns whether the process still has this branch in memory and has not crashed since. */
    boolean has(Slot slot, int since) {
        return since == life && up && slots.get(slot.branch.transaction()) == slot;
    }

    boolean isUp() {
        return up;
    }

    // Crash and recovery.

    void crash() {
        world.trace().line(name(), () -> "is killed");
        up = false;
        life++;
        resource.processDied();
        for (Slot slot : slots.values()) {
            Database.Session session = slot.session;
            if (session != null) {
                resource.connectionLost(session);
            }
            if (slot.branch.condition() instanceof BranchCondition.Working) {
                world.trace().moment("participant lost live work");
            }
        }
        slots.clear();
        readOnlyVotes = new ReadOnlyVotes();
    }

    private void crashAndRestart() {
        if (up) {
            crash();
            scheduler.after(scheduler.between(20, 1_000), "restart participant", () -> world.restart(this));
        }
    }

    void restart() {
        world.trace().line(name(), () -> "starts again");
        up = true;
        knownHorizon = resource.database().horizon();
        scheduler.after(scheduler.between(1, 200), "recover", () -> recover(life));
    }

    /** Recovers the branches that the database lists as prepared. Runs at startup and then periodically. */
    void recover(int since) {
        if (!up || since != life) {
            return;
        }
        if (!world.hooks().keepsRows()) {
            resource.database().forgetAll();
        }
        for (TransactionId id : resource.database().inDoubt()) {
            Slot slot = slot(id);
            if (!slot.isBusy()) {
                feed(slot, new BranchEvent.FoundPrepared(null, null));
                settle(slot);
            }
        }
        scheduler.after(scheduler.between(2_000, 6_000), "recover", () -> recover(since));
    }

    private Slot slot(TransactionId id) {
        // The database may hold a higher horizon that another instance received.
        return slots.computeIfAbsent(
                id, any -> new Slot(ParticipantBranch.unknown(id, participant, knownHorizon.covers(id))));
    }

    // Messages.

    void receive(Message message, @Nullable Horizon horizon, Consumer<Reply> sender) {
        if (!up) {
            return;
        }
        learn(horizon);
        Slot slot = slot(message.transaction());
        arrive(
                slot,
                () -> {
                    slot.asked.removeIf(other -> other.message().getClass() == message.getClass());
                    slot.asked.add(new Asked(message, sender));
                    if (message instanceof Message.Prepare
                            && slot.branch.condition() instanceof BranchCondition.Aborted) {
                        world.trace().moment("late PREPARE met a tombstone");
                    }
                    feed(slot, new BranchEvent.MessageReceived(message));
                },
                slot.unitRuns);
    }

    void learn(@Nullable Horizon horizon) {
        if (horizon == null || horizon.compareTo(knownHorizon) <= 0) {
            return;
        }
        knownHorizon = horizon;
        resource.database().forget(horizon);
        for (Slot slot : new ArrayList<>(slots.values())) {
            if (horizon.covers(slot.branch.transaction())) {
                feed(slot, new BranchEvent.HorizonPassed());
                settle(slot);
            }
        }
    }

    /** Queues an event while the branch is busy, unless the event may interrupt a running unit of work. */
    private void arrive(Slot slot, Runnable event, boolean meetsUnit) {
        if (!slot.isBusy() || meetsUnit) {
            event.run();
            settle(slot);
        } else if (slot.waiting.size() < MAX_WAITING) {
            slot.waiting.add(event);
        }
    }

    void settle(Slot slot) {
        while (!slot.isBusy() && !slot.waiting.isEmpty()) {
            slot.waiting.remove().run();
        }
        if (!slot.branch.holdsConnection() && slot.session != null && slot.running == null) {
            resource.database().close(slot.session);
            slot.session = null;
        } else if (slot.branch.isInDoubt()
                && slot.session != null
                && !world.hooks().keepsConnection()) {
            resource.database().rollBackPrepared(slot.branch.transaction(), slot.session, true);
            slot.session = null;
        }
        if (!slot.isBusy() && slot.branch.mayBeDropped() && scheduler.chance(0.3)) {
            slots.remove(slot.branch.transaction(), slot);
        }
        resolver.begin(slot);
    }

    // Work.

    void call(Call call, Consumer<Call.Response> response) {
        if (!up) {
            return;
        }
        Slot slot = slot(call.transaction());
        if (call.units() == 0) {
            response.accept(new Call.Response(true, null, world.hooks().workOfUntouched(slot.branch.work()), null));
            return;
        }
        Work work = slot.branch.work();
        if (call.idempotent() && work != null && slot.session != null && slot.session.has(call.effect())) {
            enlister.respondToRetry(call, asMember(), work, response);
        } else {
            arrive(slot, () -> begin(slot, new RunningCall(call, response)), false);
        }
    }

    private void begin(Slot slot, RunningCall running) {
        slot.running = running;
        feed(
                slot,
                new BranchEvent.WorkRequested(
                        running.begun ? tokenOf(slot) : running.call.token(),
                        !running.begun,
                        running.call.effect() != null));
    }

    private static @Nullable String tokenOf(Slot slot) {
        Work work = slot.branch.work();
        return work == null ? null : work.token();
    }

    private void granted(Slot slot) {
        RunningCall running = slot.running;
        if (running == null) {
            throw new IllegalStateException("Work granted that nobody asked for");
        }
        if (!running.begun) {
            running.begun = true;
            int since = life;
            scheduler.after(
                    world.clock(place).lasts(running.call.timeout()), "branch deadline", () -> deadline(slot, since));
        }
        slot.unitRuns = true;
        int since = life;
        scheduler.after(scheduler.between(1, 30), "unit", () -> {
            if (since == life) {
                world.hooks().awaitLock(this, running, () -> unitEnds(slot, running));
            }
        });
    }

    private void unitEnds(Slot slot, RunningCall running) {
        if (running.failed) {
            return; // The deadline has ended the unit.
        }
        slot.unitRuns = false;
        running.unitsLeft--;
        Database.Session session = slot.session;
        Database.Effect effect = running.call.effect();
        boolean last = running.unitsLeft == 0;
        boolean good = !running.cancelled
                && session != null
                && (effect == null
                        || !last
                        || resource.database().work(session, effect)
                        || !world.hooks().noticesErrors());
        running.failed = !good;
        feed(slot, new BranchEvent.UnitEnded(good));
        continueCall(slot);
    }

    /** Continues a call after a unit of work with the next unit, the enlistment, the vote or the response. */
    private void continueCall(Slot slot) {
        RunningCall running = slot.running;
        if (running == null || slot.unitRuns || slot.branch.operation() != null || !running.begun) {
            settle(slot);
            return;
        }
        boolean alive = slot.branch.condition() instanceof BranchCondition.Working;
        if (running.failed || !alive) {
            respond(slot, new Call.Response(false, null, null, Vote.NO));
        } else if (running.unitsLeft > 0) {
            begin(slot, running);
        } else if (isToEnlist(slot, running)) {
            enlist(slot, running);
        } else if (running.call.prepareNow()) {
            slot.lastWork = slot.branch.work();
            feed(slot, new BranchEvent.VoteRequested());
        } else {
            respond(slot, new Call.Response(true, null, slot.branch.work(), null));
        }
    }

    private boolean isToEnlist(Slot slot, RunningCall running) {
        Work work = slot.branch.work();
        return !running.enlisted && work != null && enlister.isDue(running.call, work);
    }

    /** Enlists the branch, and rolls it back if that fails. Messages are queued meanwhile. */
    private void enlist(Slot slot, RunningCall running) {
        Work work = slot.branch.work();
        if (running.enlists || work == null) {
            return;
        }
        running.enlists = true;
        int since = life;
        enlister.enlist(slot.branch.transaction(), asMember(), work, mayAnswer -> {
            if (since == life && slot.running == running) {
                running.enlisted = true;
                if (!mayAnswer && slot.branch.operation() == null) {
                    feed(slot, new BranchEvent.WorkAbandoned(BranchEvent.AbandonReason.SHUTDOWN));
                }
                continueCall(slot);
            }
        });
    }

    private void respond(Slot slot, Call.Response response) {
        RunningCall running = slot.running;
        slot.running = null;
        if (running != null) {
            running.response.accept(response);
        }
        settle(slot);
    }

    private void deadline(Slot slot, int since) {
        if (since == life && slots.get(slot.branch.transaction()) == slot) {
            if (world.clock(place).drifts()) {
                world.trace().moment("a branch's deadline passes by a clock that drifts");
            }
            feed(slot, new BranchEvent.DeadlinePassed());
            settle(slot);
            if (slot.branch.holdsConnection() && !slot.branch.isInDoubt()) {
                scheduler.after(2_000, "branch deadline", () -> deadline(slot, since));
            }
        }
    }

    // The branch's state machine.

    void feed(Slot slot, BranchEvent event) {
        PendingOperation operation = slot.branch.operation();
        BranchStep step = readOnlyVotes.on(slot.branch, event, resolver::participate);
        slot.answersPreCommit = event instanceof BranchEvent.MessageReceived received
                ? received.message() instanceof Message.PreCommit
                : operation != null
                        && operation.cause() instanceof PendingOperation.IncomingMessage asked
                        && asked.message() instanceof Message.PreCommit;
        slot.branch = step.next();
        for (BranchAction action : step.actions()) {
            perform(slot, action);
        }
    }

    private void perform(Slot slot, BranchAction action) {
        switch (action) {
            case BranchAction.Reporting a -> execute(slot, a);
            case BranchAction.GrantWork a -> granted(slot);
            case BranchAction.RefuseWork a -> refused(slot, a.reason());
            case BranchAction.CancelUnit a -> {
                if (slot.running != null) {
                    slot.running.cancelled = true;
                }
                world.trace().moment("unit cancelled by a message");
            }
            case BranchAction.DisconnectUnit a -> {
                Objects.requireNonNull(slot.running).failed = true;
                slot.unitRuns = false;
                world.trace().moment("unit disconnected at the deadline");
            }
            case BranchAction.ReportVote a -> voted(slot, a.vote());
            case BranchAction.Reply a -> reply(slot, a.reply());
            case BranchAction.ReportNotice a -> resolver.note(slot, a.notice());
            case BranchAction.QueryPeers a -> resolver.queryPeers(slot, a);
        }
    }

    private void refused(Slot slot, Refusal reason) {
        RunningCall running = slot.running;
        if (running != null) {
            boolean touched = running.begun;
            respond(slot, new Call.Response(false, reason, null, touched ? Vote.NO : null));
        }
    }

    private void voted(Slot slot, Vote vote) {
        world.trace().line(name(), () -> "votes " + vote + " for " + world.name(slot.branch.transaction()) + " early");
        RunningCall running = slot.running;
        Work work = vote == Vote.NO ? null : slot.lastWork;
        if (running != null) {
            respond(slot, new Call.Response(vote != Vote.NO, null, work, vote));
        }
    }

    private void reply(Slot slot, Reply reply) {
        boolean saysAborted = reply instanceof Reply.StateReported told && told.state() == BranchState.ABORTED;
        if (saysAborted || slot.branch.condition() instanceof BranchCondition.Aborted) {
            world.checker().saidAborted(participant, reply.transaction());
        }
        if (reply instanceof Reply.Acknowledged && !slot.answersPreCommit) {
            world.checker().acknowledgedBy(participant, reply.transaction());
        }
        world.trace().line(name(), () -> "says " + world.describe(reply));
        List<Asked> answered = new ArrayList<>();
        for (Asked asked : slot.asked) {
            // The acknowledgement of PRE_COMMIT does not cover a COMMIT that arrived meanwhile.
            boolean other = slot.answersPreCommit && asked.message() instanceof Message.Commit;
            if (!other && asked.message().acceptsReply(reply)) {
                answered.add(asked);
            }
        }
        slot.asked.removeAll(answered);
        if (reply instanceof Reply.Voted voted && voted.vote() == Vote.YES) {
            world.injector().voterMayBeStranded(place);
        }
        world.trace().moment("about to send " + reply.getClass().getSimpleName());
        if (reply instanceof Reply.StateReported state && state.state() != BranchState.NOT_VOTED) {
            world.trace().moment("inquiry answered " + state.state());
        }
        if (up) {
            answered.forEach(asked -> asked.sender().accept(DirectVotes.sent(world, place, asked.message(), reply)));
        }
    }

    private void execute(Slot slot, BranchAction.Reporting action) {
        int since = life;
        resource.execute(
                new DatabaseDriver.Command(
                        slot.branch.transaction(), slot.session, action, () -> since == life, this::crashAndRestart),
                session -> slot.session = session,
                event -> {
                    if (since == life) {
                        resolver.mayFinishAlone(slot, event);
                        feed(slot, event);
                        continueCall(slot);
                    }
                });
    }

    boolean isQuiet() {
        return slots.values().stream().noneMatch(slot -> slot.isBusy() || slot.branch.holdsConnection());
    }
}
