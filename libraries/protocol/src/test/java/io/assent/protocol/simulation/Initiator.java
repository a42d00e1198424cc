package io.assent.protocol.simulation;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.participant.Work;
import io.assent.protocol.simulation.Exchange.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a service that begins one transaction, calls participants, and requests commit with the branches from their
 * responses. Some initiators carelessly continue after a lost response.
 */
final class Initiator {

    private static final int TRIES = 400;

    private final Simulation world;
    private final Scheduler scheduler;
    private final RunConfig.Workload workload;
    private final int number;
    private final int place;
    private final @Nullable String key;
    private final boolean enlistsFirst;
    private final Protocol protocol;
    private final List<Planned> plan = new ArrayList<>();
    private final Map<String, Seen> seen = new TreeMap<>();
    private @Nullable TransactionId id;
    private boolean broken;
    private boolean over;
    private int tries;

    /** A planned call. */
    private record Planned(ParticipantProcess process, Database.@Nullable Effect effect, boolean prepareNow) {}

    /** The branch details collected from one participant's responses. */
    private static final class Seen {
        private final String endpoint;
        private @Nullable String token;
        private int answers;
        private boolean wrote;
        private @Nullable Vote vote;

        Seen(String endpoint) {
            this.endpoint = endpoint;
        }
    }

    Initiator(Simulation world, int number, int place) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.workload = world.config().workload();
        this.number = number;
        this.place = place;
        key = scheduler.chance(workload.keyed()) ? "key-" + number : null;
        enlistsFirst = scheduler.chance(workload.enlistFirst());
        boolean threePhase = scheduler.chance(world.config().mix().threePhase());
        protocol = threePhase
                ? Protocol.THREE_PHASE
                : scheduler.chance(world.config().mix().paxos()) ? Protocol.PAXOS_COMMIT : Protocol.TWO_PHASE;
    }

    String name() {
        return "client-" + number;
    }

    boolean isOver() {
        return over;
    }

    // The plan.

    /** Plans random calls that move money between participants. */
    void plan() {
        List<Integer> left = new ArrayList<>();
        for (int i = 0; i < world.config().participants(); i++) {
            left.add(i);
        }
        int wanted = scheduler.chance(workload.alone()) ? 1 : Math.min(left.size(), 2 + scheduler.below(2));
        long sum = 0;
        for (int i = 0; i < wanted; i++) {
            int participant = left.remove(/* index */ scheduler.below(left.size()));
            if (scheduler.chance(workload.leaveEarly())) {
                // The first call reads and votes READ_ONLY. The second then writes at the same participant.
                addCall(participant, null, 1.0);
                addCall(participant, 0L, 0.8);
                continue;
            }
            boolean readOnly = scheduler.chance(workload.readOnly());
            boolean twice = scheduler.chance(workload.secondCall());
            long delta = i == wanted - 1 && !readOnly ? -sum : scheduler.between(-50, 50);
            sum += readOnly ? 0 : delta;
            double tooEarly = world.config().isHealthy() ? 0 : workload.prepareNow() / 3;
            addCall(participant, readOnly ? null : delta, twice ? tooEarly : workload.prepareNow());
            if (twice) {
                addCall(participant, scheduler.chance(workload.readOnly()) ? null : 0L, workload.prepareNow());
            }
        }
    }

    private void addCall(int participant, @Nullable Long delta, double preparing) {
        Database.Effect effect = delta == null ? null : new Database.Effect(world.nextEffect(), account(), delta);
        plan.add(new Planned(world.anyProcess(participant), effect, scheduler.chance(preparing)));
    }

    private int account() {
        return world.config().isHealthy() ? number : scheduler.below(Database.ACCOUNTS);
    }

    void plan(ParticipantProcess process, Database.@Nullable Effect effect, boolean prepareNow) {
        plan.add(new Planned(process, effect, prepareNow));
    }

    // Begin.

    void start() {
        begin();
    }

    private void begin() {
        if (over || id != null) {
            return;
        }
        if (tries++ > TRIES) {
            over = true;
            return;
        }
        CoordinatorNode node = world.leaderOrAny();
        world.network()
                .send(
                        place,
                        node.id(),
                        "begin",
                        () -> node.begin(
                                key,
                                protocol,
                                begun -> world.network().send(node.id(), place, "begun", () -> begun(begun))));
        scheduler.after(scheduler.between(200, 600), "begin times out", this::begin);
    }

    private void begun(@Nullable TransactionId begun) {
        if (begun != null && key != null) {
            world.checker().findByKey(key, begun);
        }
        if (begun == null || id != null || over) {
            return;
        }
        id = begun;
        call(0);
    }

    // Calls.

    private void call(int at) {
        TransactionId transaction = id;
        if (over || transaction == null) {
            return;
        }
        if (scheduler.chance(workload.vanish() / 4)) {
            world.trace().moment("initiator vanished");
            over = true;
            return;
        }
        if (at == plan.size()) {
            finish();
            return;
        }
        Planned planned = plan.get(at);
        Seen before = seen.get(planned.process().participant());
        if (enlistsFirst && before == null) {
            enlist(planned, () -> place(at, planned, transaction));
        } else {
            place(at, planned, transaction);
        }
    }

    private void enlist(Planned planned, Runnable next) {
        TransactionId transaction = id;
        if (transaction == null) {
            return;
        }
        ParticipantProcess process = planned.process();
        Member member = process.asMember();
        CoordinatorNode node = world.leaderOrAny();
        boolean[] done = {false};
        Consumer<Response> response = result -> {
            if (!done[0]) {
                done[0] = true;
                next.run();
            }
        };
        world.network()
                .send(
                        place,
                        node.id(),
                        "enlist",
                        () -> node.ask(
                                leader -> leader.enlist(transaction, member, back(node, response)),
                                transaction,
                                back(node, response)));
        scheduler.after(300, "enlist times out", () -> response.accept(Response.RETRY));
    }

    private Consumer<Response> back(CoordinatorNode node, Consumer<Response> response) {
        return result -> world.network().send(node.id(), place, "answer", () -> response.accept(result));
    }

    private void place(int at, Planned planned, TransactionId transaction) {
        ParticipantProcess process = planned.process();
        Seen before = seen.get(process.participant());
        double forgetful = before != null && before.vote == Vote.READ_ONLY ? 0.8 : 0.4;
        String token = before == null || scheduler.chance(forgetful) ? null : before.token;
        Intermediary through = world.gateways().between(place);
        Call call = new Call(
                transaction,
                token,
                planned.effect(),
                units(planned),
                planned.prepareNow(),
                world.config().timeout(),
                !world.isHealed()
                        && scheduler.chance(world.config().faults().http().redirected()),
                false);
        boolean[] done = {false};
        boolean restarted = before != null && restart(process);
        double losing = workload.lostAnswer() * (before == null ? 1 : restarted ? 5 : 2);
        boolean lost = !world.isHealed() && scheduler.chance(losing);
        world.trace().line(name(), () -> "calls " + process.name() + " in " + world.name(transaction));
        new Exchange(world, place, lost, received -> {
                    if (!done[0]) {
                        done[0] = true;
                        if (received.transaction().equals(transaction)
                                || !world.hooks().checksTransactionOfResponse()) {
                            answered(at, received);
                        } else {
                            replayed(at);
                        }
                    }
                })
                .begin(process, through, call);
        scheduler.after(scheduler.between(500, 1_200), "call times out", () -> {
            if (!done[0] && !world.config().isHealthy()) {
                done[0] = true;
                lost(at);
            }
        });
    }

    /** Returns the number of units of work. In runs with gateways, some reads do not use the branch. */
    private int units(Planned planned) {
        int units = scheduler.chance(0.2) ? 2 : 1;
        boolean touches =
                planned.effect() != null || !world.config().faults().http().gateways() || scheduler.chance(0.5);
        return touches ? units : 0;
    }

    /** Randomly restarts a participant between two calls, and returns whether it did. */
    private boolean restart(ParticipantProcess process) {
        if (world.isHealed() || !process.isUp() || !scheduler.chance(workload.restartBetween())) {
            return false;
        }
        world.trace().moment("participant restarted between two calls");
        process.crash();
        process.restart();
        return true;
    }

    /** Handles the response of another transaction. A read continues without a branch, and a write aborts. */
    private void replayed(int at) {
        if (plan.get(at).effect() == null) {
            call(at + 1);
        } else {
            broken = true;
            finish();
        }
    }

    private void lost(int at) {
        world.trace().moment("answer of a call lost");
        if (scheduler.chance(workload.carelessCommit())) {
            call(at + 1);
        } else {
            broken = true;
            finish();
        }
    }

    private void answered(int at, Received received) {
        Call.Response response = received.response();
        if (!response.good()) {
            world.trace()
                    .moment("call refused or failed: "
                            + (response.refusal() == null ? response.vote() : response.refusal()));
        } else {
            received.done().forEach(this::succeeded);
        }
        Work work = response.work();
        if (response.good() && (work == null || add(received, work))) {
            call(at + 1);
        } else {
            broken = true;
            finish();
        }
    }

    private void succeeded(Exchange.Done done) {
        TransactionId transaction = id;
        if (transaction != null) {
            world.checker()
                    .callAnswered(
                            done.by().participant(), transaction, done.effect().id());
            world.answered(transaction, done.effect());
        }
    }

    /** Adds the branch from a response. Returns false if it contradicts an earlier response. */
    private boolean add(Received received, Work work) {
        ParticipantProcess process = received.from();
        Seen known = seen.computeIfAbsent(process.participant(), any -> new Seen(process.endpoint()));
        boolean otherToken = known.answers > 0 && known.token != null && !known.token.equals(work.token());
        if (otherToken || !known.endpoint.equals(process.endpoint())) {
            world.trace().moment("initiator saw two tokens or endpoints");
            return false;
        }
        Vote vote = received.response().vote();
        known.token = work.token();
        known.answers++;
        known.wrote |= received.done().stream().anyMatch(done -> done.by() == process);
        known.vote = vote != null && work.calls() == known.answers ? vote : null;
        return true;
    }

    // Commit and abort.

    private void finish() {
        TransactionId transaction = id;
        if (over || transaction == null) {
            return;
        }
        tries = 0;
        if (broken || scheduler.chance(workload.abort())) {
            abort(transaction);
        } else {
            commit(transaction, members());
        }
    }

    private @Nullable List<CommitMember> members() {
        if (enlistsFirst && scheduler.chance(workload.carelessCommit() / 4)) {
            return null;
        }
        // A coordinator can be configured to ignore the votes that are handed over.
        boolean ignored = world.config().isHealthy() && scheduler.chance(0.3);
        List<CommitMember> members = new ArrayList<>();
        seen.forEach((participant, known) -> members.add(new CommitMember(
                participant,
                known.endpoint,
                null,
                ParticipantProcess.PROTOCOLS,
                known.wrote && known.vote == null,
                known.token,
                known.answers,
                ignored ? null : known.vote)));
        return members;
    }

    private void commit(TransactionId transaction, @Nullable List<CommitMember> members) {
        if (over) {
            return;
        }
        if (tries > 0 && tries < 4 && scheduler.chance(workload.impatient() / 2)) {
            world.trace().moment("abort asked after commit");
            abort(transaction);
            return;
        }
        if (tries++ > TRIES || scheduler.chance(workload.vanish() / 8)) {
            over = true;
            return;
        }
        if (tries == 1) {
            world.trace().moment("about to commit");
        }
        CoordinatorNode node = world.leaderOrAny();
        Consumer<Response> response = back(node, this::ended);
        world.trace().line(name(), () -> "asks " + node.name() + " to commit " + world.name(transaction));
        world.network()
                .send(
                        place,
                        node.id(),
                        "commit",
                        () -> node.ask(leader -> leader.commit(transaction, members, response), transaction, response));
        scheduler.after(scheduler.between(300, 900), "commit again", () -> commit(transaction, members));
    }

    private void abort(TransactionId transaction) {
        if (over) {
            return;
        }
        if (tries++ > 3) {
            over = true;
            return;
        }
        CoordinatorNode node = world.leaderOrAny();
        Consumer<Response> response = back(node, this::ended);
        world.network()
                .send(
                        place,
                        node.id(),
                        "abort",
                        () -> node.ask(
                                leader -> leader.abort(transaction, AbortReason.Code.INITIATOR, response),
                                transaction,
                                response));
        scheduler.after(scheduler.between(300, 900), "abort again", () -> abort(transaction));
    }

    private void ended(Response response) {
        TransactionId transaction = id;
        if (over || transaction == null || response == Response.RETRY || response == Response.DONE) {
            return;
        }
        over = true;
        world.trace().line(name(), () -> "is told that " + world.name(transaction) + " is " + response);
        world.trace().moment("initiator told " + response);
        if (response == Response.COMMITTED) {
            world.checker().acknowledged(transaction);
        }
    }
}
