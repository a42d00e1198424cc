package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.paxoscommit.AcceptorCall;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.paxoscommit.ForgetFence;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.paxoscommit.Settlement;
import io.assent.protocol.simulation.LeaderProcess.Entry;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.Horizon;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends a simulated leader's requests to the acceptors, and retries them while a reply is needed. */
final class AcceptorClient {

    private static final long SEAL_TIMEOUT = 2_000;

    private final LeaderProcess leader;
    private final CoordinatorNode node;
    private final Simulation world;
    private final Scheduler scheduler;
    private final Settlement settlement;
    private final ForgetFence fence;
    private Horizon target = Horizon.NONE;
    private Horizon sealed = Horizon.NONE;
    private boolean reported;

    AcceptorClient(LeaderProcess leader, CoordinatorNode node, Simulation world) {
        this.leader = leader;
        this.node = node;
        this.world = world;
        this.scheduler = world.scheduler();
        settlement = new Settlement(leader.term, node::state);
        fence = new ForgetFence(
                leader, node::state, new OfNode(), this::isUndecided, this::recoverUnderSeal, SEAL_TIMEOUT);
    }

    void begun(TransactionId id) {
        if (id.protocol().asksAcceptors()) {
            settlement.begun(id);
        }
    }

    private boolean isUndecided(TransactionId id) {
        Entry entry = leader.entry(id);
        return world.hooks().isUndecided(settlement, node.state(), id, entry == null ? null : entry.role());
    }

    private List<TransactionId> undecided() {
        return leader.ids().stream().filter(this::isUndecided).toList();
    }

    /** Chooses the next floor and starts to seal it. */
    void startSettling() {
        settle();
        settlement.nextTarget(undecided()).ifPresent(next -> {
            target = next;
            if (world.hooks().sealsBeforeSettling()) {
                fence.sealUpTo(next, scheduler.now());
            }
        });
        settle();
    }

    /** Writes SETTLED if the seal is complete. A leader checks this after every reply of an acceptor. */
    private void settle() {
        if (!leader.isAlive() || node.state().version() < ClusterVersion.MINIMUM) {
            return;
        }
        continueSealing();
        settlement
                .settle(world.hooks().sealsBeforeSettling() ? fence.sealed() : target, undecided())
                .ifPresent(leader::append);
    }

    /** Returns how far the horizon may advance towards the wanted horizon. */
    Horizon allow(Horizon wanted) {
        return world.hooks().seals() ? fence.allow(wanted, scheduler.now()) : wanted;
    }

    void continueSealing() {
        fence.work(scheduler.now());
        if (!fence.sealed().equals(sealed)) {
            world.trace().moment(reported ? "sealed, and what was reported is learned" : "sealed");
            sealed = fence.sealed();
            reported = false;
        }
    }

    /** Sends the requests of a seal over the simulated network. A lost reply causes no callback. */
    private final class OfNode implements ForgetFence.AcceptorAccess {
        @Override
        public AcceptorList.@Nullable Entry own(AcceptorList acceptors) {
            return acceptors.acceptors().get(acceptors.indexOf(place().self()));
        }

        @Override
        public void send(AcceptorList.Entry to, AcceptorRequest request, Consumer<@Nullable AcceptorReply> response) {
            AcceptorClient.this.ask(to.id(), request, reply -> {
                if (leader.isAlive()) {
                    response.accept(reply);
                    settle();
                }
            });
        }
    }

    private void recoverUnderSeal(TransactionId id, Ballot ballot) {
        reported = true;
        recoverIfLost(id);
        Entry entry = leader.entry(id);
        if (entry != null && entry.role() instanceof PaxosCommitCoordinator lost) {
            leader.advance(entry, world.hooks().underSeal(lost, ballot), false);
        }
    }

    Place place() {
        return new Place(world.acceptorList(), world.acceptor(node.id()).id(), TestIds.KEY);
    }

    /**
     * Periodically lists the unlearned transactions of a majority of acceptors, and recovers those of earlier terms.
     */
    void pollAcceptors() {
        if (!leader.isAlive()) {
            return;
        }
        scheduler.after(scheduler.between(1_500, 3_000), "ask acceptors", this::pollAcceptors);
        Set<AcceptorId> answered = new TreeSet<>();
        Set<TransactionId> held = new TreeSet<>();
        AcceptorRequest question = new AcceptorRequest.ListUnlearned(null, 10_000);
        for (AcceptorList.Entry acceptor : world.acceptorList().acceptors()) {
            ask(acceptor.id(), question, reply -> {
                if (reply instanceof AcceptorReply.Unlearned unlearned && answered.add(acceptor.id())) {
                    held.addAll(unlearned.held());
                    if (answered.size() == world.acceptorList().majority()) {
                        held.forEach(this::recoverIfLost);
                    }
                }
            });
        }
    }

    void ask(AcceptorId acceptor, AcceptorRequest request, Consumer<AcceptorReply> response) {
        int place = world.placeOf(acceptor);
        if (PaxosTraceFormatter.isTraced(request)) {
            world.trace()
                    .line(
                            node.name(),
                            () -> "-> " + PaxosTraceFormatter.acceptor(place) + " "
                                    + PaxosTraceFormatter.of(world, request));
        }
        world.network()
                .send(
                        node.id(),
                        place,
                        "acceptor",
                        () -> world.acceptor(place)
                                .receive(
                                        acceptor,
                                        request,
                                        reply -> world.network()
                                                .send(
                                                        place,
                                                        node.id(),
                                                        "acceptor's answer",
                                                        () -> response.accept(reply))));
    }

    /** Starts to recover an undecided transaction of an earlier term that this leader does not know (Q4). */
    @Nullable
    Entry recoverIfLost(TransactionId id) {
        boolean lost = leader.isAlive()
                && id.protocol() == Protocol.PAXOS_COMMIT
                && id.birthTerm() < leader.term
                && !leader.contains(id)
                && isUndecided(id);
        if (!lost) {
            return null;
        }
        world.trace().moment("recovery of what acceptors hold");
        Origin origin = leader.origin(id, 0, leader.now(), null);
        return leader.adopt(world.hooks().recover(origin, place()));
    }

    /** Handles an acceptor's report of votes that it received directly from a participant. */
    void reported(AcceptorId by, AcceptorReply.VotesAccepted votes) {
        AcceptorRequest brought =
                new AcceptorRequest.VoteBundle(votes.transaction(), votes.registered(), votes.prepared());
        consulted(votes.transaction(), new AcceptorCall(by, brought), votes);
    }

    void consult(TransactionId id, ReplicaRequest asked, int attempt) {
        Entry entry = leader.entry(id);
        boolean needed = leader.isAlive()
                && entry != null
                && entry.role().pendingRequests().contains(asked);
        if (needed && attempt == 0 && asked instanceof AcceptorCall call && call.delayed()) {
            scheduler.after(scheduler.between(20, 200), "relay after all", () -> consult(id, asked, 1));
        } else if (needed && asked instanceof AcceptorCall call) {
            ask(call.to(), call.request(), reply -> consulted(id, call, reply));
            scheduler.after(leader.backoff(attempt), "ask again", () -> consult(id, asked, attempt + 1));
        }
    }

    private void consulted(TransactionId id, AcceptorCall call, AcceptorReply reply) {
        Entry entry = leader.entry(id);
        if (leader.isAlive() && entry != null) {
            if (reply instanceof AcceptorReply.Refused) {
                world.trace().moment("an acceptor had promised a higher ballot");
            }
            leader.advance(
                    entry,
                    world.hooks().lead(entry.role(), new CoordinatorEvent.ReplicaReplied(call, reply), leader.now()),
                    false);
            if (reply instanceof AcceptorReply.Rejected rejected && rejected.reason() == AcceptorReply.Reason.SEALED) {
                world.trace().moment("a seal is in the way of a ballot");
                fence.scheduleSealFor(id);
            }
            settle();
        }
    }
}
