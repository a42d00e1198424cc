package io.assent.coordinator.paxos;

import io.assent.coordinator.leader.CommitProtocol;
import io.assent.coordinator.leader.LeaderAccess;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.paxoscommit.AcceptorCall;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.paxoscommit.ForgetFence;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.paxoscommit.Settlement;
import io.assent.protocol.state.AcceptorLists;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements PAXOS_COMMIT for the leader of one term. Sends the roles' requests to the acceptors, recovers transactions
 * that earlier leaders left unfinished, advances the floor, and seals a range at the acceptors before the floor or the retention horizon passes it.
 */
public final class PaxosCommit implements CommitProtocol {

    private static final int PAGE_SIZE = 1_000;
    private static final long SEARCH_INTERVAL_MILLIS = 10_000;

    /** The interval while a replica change (E4) or a commit pause (C3) waits for the floor to pass earlier acceptors. */
    private static final long CHANGE_INTERVAL_MILLIS = 500;

    private static final long SEAL_TIMEOUT_MILLIS = 10_000;

    /** A placeholder for the acceptors from before a restore. Their storage is lost and they are never contacted. */
    private static final AcceptorList LOST_ACCEPTORS =
            new AcceptorList(List.of(new AcceptorList.Entry(new AcceptorId("lost", 1), "")));

    private final LeaderAccess leader;
    private final Acceptors acceptors;
    private final AcceptorRegistry registry;
    private final AcceptorCalls calls;
    private final Settlement settlement;
    private final ForgetFence fence;
    private long lastSearchAt;
    private boolean pauseWaiting;

    /** Creates the protocol for a new term and registers it as the only listener for votes. */
    public PaxosCommit(LeaderAccess leader, Acceptors acceptors) {
        this.leader = leader;
        this.acceptors = acceptors;
        registry = new AcceptorRegistry(leader, acceptors);
        calls = new AcceptorCalls(leader, registry, this::handleReply);
        settlement = new Settlement(leader.table().term(), this::state);
        fence = new ForgetFence(
                leader.table(),
                this::state,
                registry,
                settlement::isUndecided,
                this::recoverUnderSeal,
                SEAL_TIMEOUT_MILLIS);
        lastSearchAt = leader.now() - SEARCH_INTERVAL_MILLIS;
        acceptors.listen((acceptorId, votes) -> leader.execute(() -> handleReportedVotes(acceptorId, votes)));
    }

    private GroupState state() {
        return leader.log().state();
    }

    @Override
    public void retire() {
        acceptors.listen((acceptorId, votes) -> {});
        registry.completeWaiting(LeaderResponse.Plain.LEADER_CHANGED);
    }

    // Creating roles

    @Override
    public boolean isReady(Runnable retry, CompletableFuture<LeaderResponse> response) {
        return registry.isReady(retry, response);
    }

    @Override
    public Step begin(Origin origin) {
        settlement.begun(origin.id());
        return PaxosCommitCoordinator.begin(origin, Objects.requireNonNull(findPlace(origin.id())));
    }

    /**
     * Adopts a transaction whose outcome is already in the log. It needs no acceptors, so any leader can finish it,
     * even after a restore that left no acceptor list for its term.
     */
    @Override
    public Step adopt(OpenTransaction open, Origin origin) {
        AcceptorList list = Objects.requireNonNullElse(registry.of(origin.id()), LOST_ACCEPTORS);
        return PaxosCommitCoordinator.takeOver(
                open, origin, new Place(list, list.acceptors().getFirst().id(), key()));
    }

    /** Recovers a transaction by a ballot if an earlier leader may have begun it and the log does not determine its outcome (Q4, Q10). */
    @Override
    public @Nullable Step recover(Origin origin) {
        TransactionId id = origin.id();
        boolean undecided = id.birthTerm() < leader.table().term() && settlement.isUndecided(id);
        Place place = undecided ? findPlace(id) : null;
        return place == null ? null : PaxosCommitCoordinator.recover(origin, place);
    }

    /** Returns a transaction's acceptors and this node's id among them, or null if they are unknown or exclude it. */
    private @Nullable Place findPlace(TransactionId id) {
        AcceptorList list = registry.of(id);
        AcceptorList.Entry own = list == null ? null : registry.own(list);
        return list == null || own == null ? null : new Place(list, own.id(), key());
    }

    private IncarnationKey key() {
        return Objects.requireNonNull(state().incarnationKey());
    }

    // Acceptor requests and replies

    @Override
    public void sendRequests(TransactionId id, List<ReplicaRequest> requests) {
        calls.start(id, requests);
    }

    private void handleReply(TransactionId id, AcceptorCall call, AcceptorReply reply) {
        CoordinatorRole role = leader.role(id);
        if (role != null) {
            leader.advance(role.on(new CoordinatorEvent.ReplicaReplied(call, reply), leader.now()));
            if (reply instanceof AcceptorReply.Rejected rejected && rejected.reason() == AcceptorReply.Reason.SEALED) {
                fence.scheduleSealFor(id);
            }
        }
    }

    /** Handles votes that a participant sent directly to an acceptor. */
    private void handleReportedVotes(AcceptorId acceptorId, AcceptorReply.VotesAccepted votes) {
        TransactionId id = votes.transaction();
        AcceptorRequest request = new AcceptorRequest.VoteBundle(id, votes.registered(), votes.prepared());
        handleReply(id, new AcceptorCall(acceptorId, request), votes);
    }

    // Periodic work

    /**
     * Runs retries, sealing, the periodic search for unfinished transactions and the advance of the floor. The last two
     * are skipped in a group that has never used this protocol.
     */
    @Override
    public long runDueTasks(long now) {
        registry.resumeWaiting();
        AcceptorLists lists = state().acceptors();
        boolean used = !lists.all().isEmpty();
        long interval =
                state().areAcceptorsInPlace() && !pauseWaiting ? SEARCH_INTERVAL_MILLIS : CHANGE_INTERVAL_MILLIS;
        pauseWaiting = false;
        if (used && now >= lastSearchAt + interval) {
            lastSearchAt = now;
            registry.refresh();
            // The leader must recover transactions of earlier terms that acceptors hold as not yet learned (1.3).
            lists.above(state().floor()).entrySet().stream()
                    .filter(list -> list.getKey() < leader.table().term())
                    .flatMap(list -> list.getValue().acceptors().stream())
                    .distinct()
                    .forEach(acceptor -> search(acceptor, null));
            settlement.nextTarget(leader.table().ids()).ifPresent(target -> fence.sealUpTo(target, now));
        }
        fence.work(now);
        settlement.settle(fence.sealed(), leader.table().ids()).ifPresent(leader::append);
        return Math.min(used ? lastSearchAt + interval : Long.MAX_VALUE, calls.sendDue(now));
    }

    @Override
    public void settleEarlierTerms() {
        pauseWaiting = true;
    }

    private void search(AcceptorList.Entry acceptor, @Nullable TransactionId after) {
        registry.send(acceptor, new AcceptorRequest.ListUnlearned(after, PAGE_SIZE), reply -> {
            if (reply instanceof AcceptorReply.Unlearned page) {
                page.held().forEach(leader::recover);
                if (page.held().size() == PAGE_SIZE) {
                    search(acceptor, page.held().getLast());
                }
            }
        });
    }

    @Override
    public Horizon limitHorizon(Horizon target, long now) {
        return fence.allow(target, now);
    }

    private void recoverUnderSeal(TransactionId id, Ballot ballot) {
        leader.recover(id);
        if (leader.role(id) instanceof PaxosCommitCoordinator role) {
            leader.advance(role.underSeal(ballot));
        }
    }
}
