package io.assent.protocol.simulation;

import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Simulates a coordinator node: its replica of the log, its leader process and its request handling. */
final class CoordinatorNode {

    private final Replica replica;
    private final Simulation world;
    private final Clock clock;
    private @Nullable LeaderProcess leader;
    private final List<LeaderProcess> lingering = new ArrayList<>();

    CoordinatorNode(Replica replica, Simulation world, Clock clock) {
        this.replica = replica;
        this.world = world;
        this.clock = clock;
    }

    int id() {
        return replica.id;
    }

    String name() {
        return "node-" + (replica.id + 1);
    }

    Replica replica() {
        return replica;
    }

    GroupState state() {
        return replica.state();
    }

    Clock clock() {
        return clock;
    }

    boolean leads() {
        return replica.up && replica.leading;
    }

    boolean isReady() {
        LeaderProcess present = leader;
        return replica.up && present != null && present.isAlive() && replica.ready && present.term == replica.term;
    }

    /** Returns whether a deposed leader is still running on this node. */
    boolean hasDeposedLeader() {
        return replica.up && !replica.leading && !lingering.isEmpty();
    }

    @Nullable
    LeaderProcess leader() {
        return leader;
    }

    boolean isIdle() {
        LeaderProcess present = leader;
        return present == null || !present.isAlive() || present.isIdle();
    }

    /** Describes the leader's open transactions for a failure message. */
    String busyWith() {
        LeaderProcess present = leader;
        return present == null ? "" : present.toString();
    }

    // The log.

    boolean submit(byte[] payload, Replica.Submission submission) {
        world.injector().writerMayDie(id());
        return world.raft().submit(replica, payload, submission);
    }

    void apply(int index, Replica.Entry entry) {
        GroupState state = replica.state();
        Payload payload = Payload.of(entry.payload(), entry.term());
        List<LogRecord> records = payload.records();
        Horizon horizon = state.horizon();
        List<ApplyResult> facts = world.hooks().apply(state, records, payload.term(), entry.term());
        if (!state.horizon().equals(horizon)) {
            world.trace().moment("horizon moved");
            forgetAtAcceptor(state);
        }
        boolean first = world.checker().applied(state, index, entry.term(), records, facts);
        world.scheduler().note(index * 31L + Arrays.hashCode(entry.payload()));
        if (index % 16 == 0) {
            world.checker().stateAt(index, Replica.write(state));
        }
        for (int i = 0; i < records.size(); i++) {
            int at = i;
            if (first) {
                world.trace()
                        .line(
                                name(),
                                () -> "applies " + index + ": " + world.describe(records.get(at)) + " = "
                                        + TraceFormatter.of(facts.get(at)));
                reached(records.get(i), entry.term());
            }
            if (records.get(i) instanceof LogRecord.Settled && facts.get(i) == ApplyResult.Known.APPLIED) {
                noteFloor(state);
                world.scheduler().after(world.scheduler().between(0, 4_000), "pass the floor", this::passFloor);
            }
            if (records.get(i) instanceof LogRecord.Learned learned && facts.get(i) instanceof ApplyResult.Known) {
                AcceptorProcess acceptor = world.acceptor(id());
                acceptor.receive(acceptor.id(), new AcceptorRequest.Learned(learned.transaction()), reply -> {});
            }
            if (facts.get(i) instanceof ApplyResult.OwnedBy || facts.get(i) == ApplyResult.Known.DEAD) {
                world.trace().moment("record fenced by its term");
            }
        }
        Replica.Submission submission = replica.submissionAt(index, entry.term());
        if (submission != null) {
            submission.applied(entry.term(), facts);
        }
    }

    private void forgetAtAcceptor(GroupState state) {
        LogRecord.Founded founded = state.founded();
        if (founded != null && world.config().mix().paxos() > 0) {
            AcceptorProcess acceptor = world.acceptor(id());
            acceptor.receive(
                    acceptor.id(),
                    new AcceptorRequest.Forget(founded.incarnation(), state.horizon()),
                    reply -> world.trace().moment("an acceptor has forgotten"));
        }
    }

    private void noteFloor(GroupState state) {
        if (state.version() < ClusterVersion.MINIMUM) {
            throw new Violation("Q9", "SETTLED was written before the cluster version was raised");
        }
        world.trace().moment("floor moved");
        if (state.open().stream().anyMatch(open -> state.floor().covers(open.id()))) {
            world.trace().moment("the floor passed an unfinished transaction");
        }
    }

    /** The acceptor drops everything up to the floor, including votes that were never LEARNED. */
    private void passFloor() {
        LogRecord.Founded founded = state().founded();
        if (!replica.up || founded == null) {
            return;
        }
        Horizon floor = state().floor();
        AcceptorProcess acceptor = world.acceptor(id());
        acceptor.receive(acceptor.id(), new AcceptorRequest.ListUnlearned(null, 10_000), reply -> {
            for (TransactionId held : ((AcceptorReply.Unlearned) reply).held()) {
                if (floor.covers(held)) {
                    world.trace().moment("an acceptor drops an unlearned transaction below the floor");
                    acceptor.receive(acceptor.id(), new AcceptorRequest.Learned(held), noted -> {});
                }
            }
            acceptor.receive(
                    acceptor.id(),
                    new AcceptorRequest.Forget(founded.incarnation(), floor),
                    forgotten -> world.trace().moment("an acceptor has dropped what is settled"));
        });
    }

    private void reached(LogRecord record, long term) {
        if (record instanceof LogRecord.Decided) {
            world.trace().moment("DECIDE applied");
            if (term < replica.term) {
                world.trace().moment("DECIDE of a lost leader survived");
            }
        } else if (record instanceof LogRecord.Enrolled) {
            world.trace().moment("ENROLL applied");
        }
    }

    void gained(long term) {
        LeaderProcess old = leader;
        if (old != null) {
            leave(old);
        }
        LeaderProcess next = new LeaderProcess(this, term, world);
        leader = next;
        world.trace().line(name(), () -> "leads in term " + term);
        world.trace().moment("leader elected");
        next.start();
    }

    /** Handles the loss of leadership. The leader process may notice it only later. */
    void lost() {
        LeaderProcess old = leader;
        if (old != null) {
            world.trace().line(name(), () -> "leads no more");
            leave(old);
            world.scheduleReads(this);
        }
    }

    private void leave(LeaderProcess old) {
        old.deposed();
        long linger = world.lingering();
        if (linger == 0) {
            old.retire();
            if (leader == old) {
                leader = null;
            }
            return;
        }
        lingering.add(old);
        world.scheduler().after(world.scheduler().between(0, linger), "leader notices", () -> replaced(old));
    }

    /** Stops a leader that has noticed that it is deposed, and discards its whole table. */
    void replaced(LeaderProcess old) {
        old.retire();
        lingering.remove(old);
        if (leader == old) {
            leader = null;
        }
    }

    /** Crashes the node. {@code kept} unflushed entries survive, or a random number if torn writes are enabled. */
    void crash(int kept) {
        world.trace().line(name(), () -> "is killed");
        LeaderProcess present = leader;
        if (present != null) {
            present.retire();
        }
        new ArrayList<>(lingering).forEach(LeaderProcess::retire);
        lingering.clear();
        leader = null;
        replica.crash(world.config().faults().torn() ? survivors() : kept);
        world.acceptor(id()).crash();
    }

    /** Tears the unflushed entries at a random point, and returns how many remain intact. */
    private int survivors() {
        Journal tail = new Journal();
        replica.unflushed().forEach(entry -> tail.write(entry.toByteArray()));
        tail.tear(world.scheduler());
        int whole = tail.read().size();
        if (tail.isTorn()) {
            world.trace().moment("a torn entry of the log is read as not written");
        } else if (whole > 0) {
            world.trace().moment("entries of the log survived that were not flushed");
        }
        return whole;
    }

    // Requests.

    void begin(@Nullable String key, Protocol protocol, Consumer<@Nullable TransactionId> response) {
        LeaderProcess present = leader;
        if (!replica.up || present == null || !present.isAlive()) {
            response.accept(null);
        } else {
            present.begin(key, protocol, response);
        }
    }

    /** Passes a request to this node's leader process, or responds from the replicated state if there is none. */
    void ask(Consumer<LeaderProcess> request, TransactionId id, Consumer<Response> response) {
        LeaderProcess present = leader;
        if (!replica.up) {
            return;
        }
        if (present == null || !present.isAlive()) {
            response.accept(responseFromState(id));
        } else {
            request.accept(present);
        }
    }

    /** Reads an outcome from the leader's table, if there is one, and from the applied state. */
    OutcomeReader.Result outcome(TransactionId id) {
        LeaderProcess present = leader;
        LeaderProcess.Entry entry = present == null ? null : present.entry(id);
        Outcome outcome = entry == null ? null : entry.role().outcome();
        if (entry == null || outcome == null) {
            return world.hooks().read(state(), present, id);
        }
        return outcome == Outcome.COMMITTED
                ? new OutcomeReader.Result(
                        Status.COMMITTED, null, MemberVote.of(entry.role().members()))
                : new OutcomeReader.Result(Status.ABORTED, entry.role().reason(), List.of());
    }

    /** Returns the status of a transaction, or null if the node is down. */
    @Nullable
    Status read(TransactionId id) {
        if (!replica.up) {
            return null;
        }
        Status status = outcome(id).status();
        world.checker().answered(name(), state(), id, status);
        note(status, id);
        return status;
    }

    private void note(Status status, TransactionId id) {
        LeaderProcess present = leader;
        boolean born = present != null && present.term == id.birthTerm();
        if (status == Status.ABORTED && state().open(id) == null && state().lastTerm() > id.birthTerm() && !born) {
            world.trace().moment(leads() ? "U1 answered by a leader" : "U1 or U3 answered ABORTED by a follower");
        }
        if (status == Status.ABORTED && born) {
            world.trace().moment(leads() ? "U2 or the table answered ABORTED" : "deposed leader answered ABORTED");
        }
        if (status == Status.ABORTED && world.isInMinority(this)) {
            world.trace().moment("ABORTED answered on the minority side");
        }
        if (id.protocol().asksAcceptors() && state().floor().covers(id) && status != Status.EXPIRED) {
            boolean absent = state().read(id) instanceof TransactionStatus.Absent;
            world.trace().moment(status + (absent ? " answered by U6" : " answered below the floor"));
        }
        if (status == Status.EXPIRED) {
            world.trace().moment("EXPIRED answered");
        }
    }

    /** Returns the outcome for one branch, or null if the node is down. */
    @Nullable
    Status lookUp(TransactionId id, String participant) {
        if (!replica.up) {
            return null;
        }
        OutcomeReader.Result response = outcome(id);
        Status status = world.hooks().forBranch(response, participant);
        if (response.status() == Status.COMMITTED && status == Status.ABORTED) {
            world.trace().moment("look-up of a branch outside the decision answered ABORTED");
        }
        world.checker().answeredBranch(name(), id, participant, status);
        LeaderProcess present = leader;
        if (status == Status.PENDING && present != null && present.isAlive()) {
            present.acceptorClient().recoverIfLost(id);
        }
        note(status, id);
        return status;
    }

    Response responseFromState(TransactionId id) {
        Status status = outcome(id).status();
        world.checker().answered(name(), state(), id, status);
        return switch (status) {
            case COMMITTED -> Response.COMMITTED;
            case ABORTED -> Response.ABORTED;
            case EXPIRED -> Response.EXPIRED;
            case PENDING, NEVER_ISSUED -> Response.RETRY;
        };
    }

    /** Checks an outgoing response against the invariants. */
    void checkResponse(TransactionId id, Response response) {
        if (response == Response.COMMITTED) {
            world.checker().answered(name(), state(), id, Status.COMMITTED);
        } else if (response == Response.ABORTED) {
            world.checker().answered(name(), state(), id, Status.ABORTED);
        }
    }

    /** The horizon that this node knows, or null while there is none. */
    @Nullable
    Horizon horizon() {
        return state().horizon().equals(Horizon.NONE) ? null : state().horizon();
    }
}
