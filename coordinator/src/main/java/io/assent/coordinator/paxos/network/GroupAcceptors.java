package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.OwnUrl;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link Acceptors} for one group, calling the local acceptor directly and the others over HTTP. */
final class GroupAcceptors implements Acceptors {

    private final OwnAcceptor own;
    private final ClusterLayout layout;
    private final OwnUrl ownUrl;
    private final NodeClient client;
    private final Map<AcceptorList.Entry, AcceptorConnection> connections = new ConcurrentHashMap<>();
    private volatile BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> listener = (by, votes) -> {};

    GroupAcceptors(OwnAcceptor own, ClusterLayout layout, OwnUrl ownUrl, NodeClient client) {
        this.own = own;
        this.layout = layout;
        this.ownUrl = ownUrl;
        this.client = client;
    }

    @Override
    public @Nullable AcceptorId self() {
        return own.self();
    }

    @Override
    public CompletableFuture<Optional<AcceptorList>> discover() {
        List<CompletableFuture<Optional<AcceptorList.Entry>>> asked =
                own.log().status().replicas().stream().map(this::discover).toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)).thenApply(done -> {
            List<AcceptorList.Entry> found = new ArrayList<>();
            asked.forEach(each -> each.join().ifPresent(found::add));
            return found.size() == asked.size() ? Optional.of(new AcceptorList(found)) : Optional.empty();
        });
    }

    private CompletableFuture<Optional<AcceptorList.Entry>> discover(Log.Replica replica) {
        String url = layout.node(replica.node()).map(ClusterLayout.Node::url).orElse(null);
        if (replica.node().equals(layout.self().id()) || url == null) {
            return CompletableFuture.completedFuture(
                    Optional.ofNullable(own.self()).map(self -> new AcceptorList.Entry(self, ownUrl.get())));
        }
        return client.identity(url)
                .thenApply(told -> told.flatMap(who -> who.acceptorOf(own.group()))
                        .filter(id -> id.replica().equals(replica.id()))
                        .map(id -> new AcceptorList.Entry(id, url)));
    }

    @Override
    public CompletableFuture<AcceptorReply> ask(AcceptorList.Entry to, AcceptorRequest request) {
        CompletableFuture<AcceptorReply> reply = to.id().replica().equals(own.replica())
                ? own.submit(to.id(), request)
                : connection(to).ask(request);
        return reply.orTimeout(NodeClient.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private AcceptorConnection connection(AcceptorList.Entry to) {
        return connections.computeIfAbsent(to, entry -> new AcceptorConnection(own.group(), entry, client));
    }

    @Override
    public void listen(BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> newListener) {
        listener = newListener;
    }

    /** Notifies the local leader, if any, of votes that one of the group's acceptors has accepted. */
    void reported(AcceptorId by, AcceptorReply.VotesAccepted votes) {
        listener.accept(by, votes);
    }

    /**
     * Reports votes that the local acceptor received directly to the current leader, if one is known. A single
     * best-effort attempt suffices: a leader that misses the report relays the votes and learns from the reply that
     * they were accepted.
     */
    void report(AcceptorId by, AcceptorReply.VotesAccepted votes) {
        String leader = own.log().leadership().leader();
        if (layout.self().id().equals(leader)) {
            reported(by, votes);
        } else {
            layout.node(leader)
                    .map(ClusterLayout.Node::url)
                    .ifPresent(url -> connection(new AcceptorList.Entry(by, url))
                            .report(new AcceptorRequest.VoteBundle(
                                    votes.transaction(), votes.registered(), votes.prepared())));
        }
    }
}
