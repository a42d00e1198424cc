package io.assent.coordinator.paxos;

import io.assent.coordinator.leader.LeaderAccess;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Log;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.ForgetFence;
import io.assent.protocol.state.AcceptorLists;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the list of acceptors that the log records for each term.
 *
 * <p>Before the first PAXOS_COMMIT transaction of a term begins, the leader discovers the acceptors and appends their
 * list to the log (Q2). It transfers leadership if that list is outdated, or if it needs a list that its own acceptor
 * is not part of. Confined to the group's event loop.
 */
final class AcceptorRegistry implements ForgetFence.AcceptorAccess {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorRegistry.class);
    private static final int MAX_WAITING = 1_024;
    private static final long DISCOVERY_RETRY_MILLIS = 5_000;

    private final LeaderAccess leader;
    private final Acceptors acceptors;
    private final List<WaitingRequest> waiting = new ArrayList<>();
    private long discoveryStartedAt;
    private boolean renewalLogged;

    /** The last list that was needed but does not include this node's acceptor, or null. */
    private @Nullable AcceptorList listExcludingSelf;

    private record WaitingRequest(Runnable retry, CompletableFuture<LeaderResponse> response) {}

    AcceptorRegistry(LeaderAccess leader, Acceptors acceptors) {
        this.leader = leader;
        this.acceptors = acceptors;
    }

    private AcceptorLists lists() {
        return leader.log().state().acceptors();
    }

    /** Returns the acceptors of the term in which a transaction began, or null if the log records none. */
    @Nullable
    AcceptorList of(TransactionId id) {
        return lists().of(id.birthTerm());
    }

    private @Nullable AcceptorList currentList() {
        return lists().of(leader.table().term());
    }

    /**
     * Returns this node's entry in a list, or null if its acceptor is not listed or not open. Without an entry, this
     * node cannot run ballots among those acceptors.
     */
    @Override
    public AcceptorList.@Nullable Entry own(AcceptorList list) {
        AcceptorId self = acceptors.self();
        int index = self == null ? -1 : list.indexOf(self);
        if (self != null && index < 0) {
            listExcludingSelf = list;
        }
        return index < 0 ? null : list.acceptors().get(index);
    }

    /** Sends a request once. The callback runs on the event loop with the reply, or with null on failure. */
    @Override
    public void send(AcceptorList.Entry to, AcceptorRequest request, Consumer<@Nullable AcceptorReply> response) {
        onEventLoop(acceptors.ask(to, request), response);
    }

    private <T> void onEventLoop(CompletableFuture<T> future, Consumer<@Nullable T> response) {
        var _ = future.whenComplete(
                (result, error) -> leader.execute(() -> response.accept(error == null ? result : null)));
    }

    // The acceptors of the current term

    /**
     * Returns whether transactions can begin. If the term has no acceptor list yet, queues the request and starts
     * discovery. Rejects the request if the queue is full or this node's acceptor is unusable.
     */
    boolean isReady(Runnable retry, CompletableFuture<LeaderResponse> response) {
        AcceptorList list = currentList();
        if (list != null && own(list) != null) {
            return true;
        }
        if (!leader.log()
                .state()
                .cluster()
                .admitsAcceptorOn(ClusterNode.nodeOf(leader.log().replica()))) {
            response.complete(LeaderResponse.Plain.LEADER_CHANGED); // This replica is leaving, and will hand over.
        } else if (list != null) {
            // The local storage is not open, or is not the one that the group has recorded.
            response.complete(LeaderResponse.Plain.ACCEPTORS_UNKNOWN);
        } else if (waiting.size() >= MAX_WAITING) {
            response.complete(LeaderResponse.Plain.OVERLOADED);
        } else {
            waiting.add(new WaitingRequest(retry, response));
            startDiscovery();
        }
        return false;
    }

    /** Completes all requests that are waiting for the acceptor list with the given response. */
    void completeWaiting(LeaderResponse response) {
        takeWaiting().forEach(each -> each.response().complete(response));
    }

    private List<WaitingRequest> takeWaiting() {
        List<WaitingRequest> all = List.copyOf(waiting);
        waiting.clear();
        return all;
    }

    /** Resumes the waiting requests once the acceptor list of this term has been applied. */
    void resumeWaiting() {
        if (!waiting.isEmpty() && currentList() != null) {
            takeWaiting().forEach(each -> each.retry().run());
        }
    }

    private void startDiscovery() {
        if (leader.now() - discoveryStartedAt >= DISCOVERY_RETRY_MILLIS) {
            discoveryStartedAt = leader.now();
            discover(this::handleDiscovered);
        }
    }

    private void discover(Consumer<Optional<AcceptorList>> callback) {
        onEventLoop(acceptors.discover(), result -> callback.accept(result == null ? Optional.empty() : result));
    }

    private void handleDiscovered(Optional<AcceptorList> result) {
        AcceptorList previous =
                lists().all().isEmpty() ? null : lists().all().lastEntry().getValue();
        Optional<AcceptorList> list = previous == null
                ? result
                : result.map(discovered -> retainKnownIds(previous, discovered))
                        .or(() -> Optional.of(previous).filter(this::coversAllReplicas));
        if (list.isPresent() && leader.log().state().cluster().placed() != null && !coversAllReplicas(list.get())) {
            discoveryStartedAt = 0; // The replicas have changed during the discovery.
            startDiscovery();
        } else if (list.isPresent()) {
            leader.append(new LogRecord.Acceptors(list.get()));
        } else {
            discoveryStartedAt = 0;
            completeWaiting(LeaderResponse.Plain.ACCEPTORS_UNKNOWN);
        }
    }

    /**
     * Returns the discovered list, keeping the previous acceptor id of each replica that had one. A replica with a
     * different storage has lost its promises and must not count (Q1).
     */
    private static AcceptorList retainKnownIds(AcceptorList previous, AcceptorList discovered) {
        Map<String, AcceptorId> known = new HashMap<>();
        previous.acceptors().forEach(entry -> known.put(entry.id().replica(), entry.id()));
        return new AcceptorList(discovered.acceptors().stream()
                .map(entry -> {
                    AcceptorId id = known.getOrDefault(entry.id().replica(), entry.id());
                    if (!id.equals(entry.id())) {
                        LOG.error(
                                "Replica {} has different acceptor storage ({}) than the group has recorded ({}) and"
                                        + " does not count towards a majority. Stop the node, empty its data"
                                        + " directory, and start it with assent.cluster.join to add it as a new"
                                        + " replica",
                                id.replica(),
                                entry.id(),
                                id);
                    }
                    return new AcceptorList.Entry(id, entry.url());
                })
                .toList());
    }

    private static Set<String> replicasOf(AcceptorList list) {
        return list.acceptors().stream()
                .map(entry -> entry.id().replica())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private boolean coversAllReplicas(AcceptorList list) {
        return replicasOf(list)
                .equals(leader.log().acceptorReplicas().stream()
                        .flatMap(replica -> Optional.ofNullable(replica.id()).stream())
                        .collect(Collectors.toSet()));
    }

    // Leadership transfer

    /**
     * Performs the periodic check: records the acceptors if this term has none, and transfers leadership if a different
     * list or leader is needed.
     */
    void refresh() {
        AcceptorList list = currentList();
        if (list == null) {
            startDiscovery();
        } else if (!coversAllReplicas(list)) {
            // A term's acceptors are fixed (Q2). With one of them permanently lost, another failure could block it.
            discover(result -> result.filter(discovered -> !discovered.equals(list))
                    .ifPresent(discovered -> {
                        LOG.atLevel(renewalLogged ? Level.DEBUG : Level.INFO)
                                .log(
                                        "Transferring leadership so that the next term uses the acceptors {} instead of {}",
                                        replicasOf(discovered),
                                        replicasOf(list));
                        renewalLogged = true;
                        leader.handOver(successors(list, discovered));
                    }));
        }
        transferToListedAcceptor();
    }

    /** Prefers a replica in both lists, which can complete the old transactions and begin new ones. */
    private Predicate<String> successors(AcceptorList old, AcceptorList next) {
        Set<String> both = replicasOf(old);
        both.retainAll(replicasOf(next));
        boolean available = leader.log().status().replicas().stream()
                .anyMatch(replica ->
                        replica.role() == Log.Role.FOLLOWER && replica.id() != null && both.contains(replica.id()));
        return available ? both::contains : any -> true;
    }

    /**
     * Transfers leadership to a member of an acceptor list that was needed but excludes this node. A replacement
     * replica is not an acceptor of earlier terms (Q2), so it can neither recover nor seal their transactions.
     */
    private void transferToListedAcceptor() {
        AcceptorList list = listExcludingSelf;
        listExcludingSelf = null;
        if (list != null) {
            Set<String> listed = replicasOf(list);
            LOG.info(
                    "Transferring leadership to one of {} if reachable, because only they can run ballots for the Paxos Commit transactions of an earlier term",
                    listed);
            leader.handOver(listed::contains);
        }
    }
}
