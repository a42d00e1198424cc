package io.assent.coordinator.paxos;

import io.assent.coordinator.leader.LeaderAccess;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.ForgetFence;
import io.assent.protocol.state.AcceptorLists;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the list of acceptors that the log records for each term.
 *
 * <p>Before the first PAXOS_COMMIT transaction of a term begins, the leader discovers the acceptors and appends their
 * list to the log (Q2). It transfers leadership if that list is outdated, or if it needs a list that its own acceptor
 * is not part of. Confined to the group's event loop.
 */
final class AcceptorRegistry implements ForgetFence.AcceptorAccess {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorRegistry.class);
    private static final int MOST_WAITING = 1_024;
    private static final long NAME_AGAIN_MILLIS = 5_000;

    private final LeaderAccess leader;
    private final Acceptors acceptors;
    private final List<Waiting> waiting = new ArrayList<>();
    private long namingSince;

    /** The last list that was needed but does not include this node's acceptor, or null. */
    private @Nullable AcceptorList foreign;

    private record Waiting(Runnable again, CompletableFuture<LeaderAnswer> answer) {}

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

    private @Nullable AcceptorList ofThisTerm() {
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
            foreign = list;
        }
        return index < 0 ? null : list.acceptors().get(index);
    }

    /** Sends a request once. The callback runs on the event loop with the reply, or with null on failure. */
    @Override
    public void ask(AcceptorList.Entry to, AcceptorRequest request, Consumer<@Nullable AcceptorReply> answer) {
        hear(acceptors.ask(to, request), answer);
    }

    private <T> void hear(CompletableFuture<T> future, Consumer<@Nullable T> answer) {
        var unused = future.whenComplete(
                (found, error) -> leader.execute(() -> answer.accept(error == null ? found : null)));
    }

    // The acceptors of the current term

    /**
     * Returns whether transactions can begin. If the term has no acceptor list yet, queues the request and starts
     * discovery. Rejects the request if the queue is full or this node's acceptor is unusable.
     */
    boolean isReady(Runnable again, CompletableFuture<LeaderAnswer> answer) {
        AcceptorList list = ofThisTerm();
        if (list != null && own(list) != null) {
            return true;
        }
        if (list != null) {
            // The local storage is not open, or is not the one that the group has recorded.
            answer.complete(LeaderAnswer.Plain.ACCEPTORS_UNKNOWN);
        } else if (waiting.size() >= MOST_WAITING) {
            answer.complete(LeaderAnswer.Plain.OVERLOADED);
        } else {
            waiting.add(new Waiting(again, answer));
            name();
        }
        return false;
    }

    /** Completes all requests that are waiting for the acceptor list with the given response. */
    void tellWaiting(LeaderAnswer why) {
        takeWaiting().forEach(each -> each.answer().complete(why));
    }

    private List<Waiting> takeWaiting() {
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        return all;
    }

    /** Resumes the waiting requests once the acceptor list of this term has been applied. */
    void work() {
        if (!waiting.isEmpty() && ofThisTerm() != null) {
            takeWaiting().forEach(each -> each.again().run());
        }
    }

    private void name() {
        if (leader.now() - namingSince >= NAME_AGAIN_MILLIS) {
            namingSince = leader.now();
            discover(this::named);
        }
    }

    private void discover(Consumer<Optional<AcceptorList>> told) {
        hear(acceptors.discover(), found -> told.accept(found == null ? Optional.empty() : found));
    }

    private void named(Optional<AcceptorList> found) {
        AcceptorList before =
                lists().all().isEmpty() ? null : lists().all().lastEntry().getValue();
        Optional<AcceptorList> list = before == null
                ? found
                : found.map(present -> asBefore(before, present))
                        .or(() -> Optional.of(before).filter(this::isOfAll));
        if (list.isPresent()) {
            leader.append(new LogRecord.Acceptors(list.get()));
        } else {
            namingSince = 0;
            tellWaiting(LeaderAnswer.Plain.ACCEPTORS_UNKNOWN);
        }
    }

    /**
     * Returns the discovered list, keeping the previous acceptor id of each replica that had one. A replica with a
     * different storage has lost its promises and must not count (Q1).
     */
    private static AcceptorList asBefore(AcceptorList before, AcceptorList present) {
        Map<String, AcceptorId> known = new HashMap<>();
        before.acceptors().forEach(entry -> known.put(entry.id().replica(), entry.id()));
        return new AcceptorList(present.acceptors().stream()
                .map(entry -> {
                    AcceptorId id = known.getOrDefault(entry.id().replica(), entry.id());
                    if (!id.equals(entry.id())) {
                        LOG.error(
                                "Replica {} has different acceptor storage ({}) than the group has recorded ({}) and does not count towards a majority. Stop the node, empty its data directory, and start it with assent.cluster.join to add it as a new replica",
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

    private boolean isOfAll(AcceptorList list) {
        return replicasOf(list)
                .equals(leader.log().status().replicas().stream()
                        .flatMap(replica -> Optional.ofNullable(replica.id()).stream())
                        .collect(Collectors.toSet()));
    }

    // Leadership transfer

    /**
     * Performs the periodic check: records the acceptors if this term has none, and transfers leadership if a different
     * list or leader is needed.
     */
    void renew() {
        AcceptorList list = ofThisTerm();
        if (list == null) {
            name();
        } else if (!isOfAll(list)) {
            // A term's acceptors are fixed (Q2). With one of them permanently lost, another failure could block it.
            discover(found -> found.filter(present -> !present.equals(list)).ifPresent(present -> {
                LOG.info(
                        "Transferring leadership so that the next term uses the acceptors {} instead of {}",
                        present,
                        list);
                leader.log().handOver(any -> true);
            }));
        }
        standAside();
    }

    /**
     * Transfers leadership to a member of an acceptor list that was needed but excludes this node. A replacement
     * replica is not an acceptor of earlier terms (Q2), so it can neither recover nor seal their transactions.
     */
    private void standAside() {
        AcceptorList list = foreign;
        foreign = null;
        if (list != null) {
            Set<String> listed = replicasOf(list);
            LOG.info(
                    "Transferring leadership to one of {} if reachable, because only they can run ballots among the acceptors {}",
                    listed,
                    list);
            leader.log().handOver(listed::contains);
        }
    }
}
