package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.OwnUrl;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.state.ClusterNode;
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

    private final OwnAcceptor localAcceptor;
    private final ClusterLayout layout;
    private final OwnUrl ownUrl;
    private final NodeClient client;
    private final Map<AcceptorList.Entry, AcceptorConnection> connections = new ConcurrentHashMap<>();
    private volatile BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> listener = (acceptorId, votes) -> {};

    GroupAcceptors(OwnAcceptor localAcceptor, ClusterLayout layout, OwnUrl ownUrl, NodeClient client) {
        this.localAcceptor = localAcceptor;
        this.layout = layout;
        this.ownUrl = ownUrl;
        this.client = client;
    }

    @Override
    public @Nullable AcceptorId self() {
        return localAcceptor.self();
    }

    @Override
    public CompletableFuture<Optional<AcceptorList>> discover() {
        List<CompletableFuture<Optional<AcceptorList.Entry>>> futures = localAcceptor.log().acceptorReplicas().stream()
                .map(this::discover)
                .toList();
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    List<AcceptorList.Entry> entries = new ArrayList<>();
                    futures.forEach(each -> each.join().ifPresent(entries::add));
                    return entries.size() == futures.size() ? Optional.of(new AcceptorList(entries)) : Optional.empty();
                });
    }

    private CompletableFuture<Optional<AcceptorList.Entry>> discover(Log.Replica replica) {
        String url = layout.node(replica.node()).map(ClusterLayout.Node::url).orElse(null);
        if (replica.node().equals(layout.self().id()) || url == null) {
            return CompletableFuture.completedFuture(
                    Optional.ofNullable(localAcceptor.self()).map(self -> new AcceptorList.Entry(self, ownUrl.get())));
        }
        return client.identity(url)
                .thenApply(identity -> identity.flatMap(form -> form.acceptorOf(localAcceptor.group()))
                        .filter(id -> id.replica().equals(replica.id()))
                        .map(id -> new AcceptorList.Entry(id, url)));
    }

    @Override
    public CompletableFuture<AcceptorReply> ask(AcceptorList.Entry to, AcceptorRequest request) {
        CompletableFuture<AcceptorReply> reply = to.id().replica().equals(localAcceptor.replica())
                ? localAcceptor.submit(to.id(), request)
                : connection(atCurrentUrl(to)).submit(request);
        return reply.orTimeout(client.timeout().toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Replaces the URL that the log has recorded, because the node may have been given another one since. */
    private AcceptorList.Entry atCurrentUrl(AcceptorList.Entry recorded) {
        return layout.node(ClusterNode.nodeOf(recorded.id().replica()))
                .map(ClusterLayout.Node::url)
                .map(url -> new AcceptorList.Entry(recorded.id(), url))
                .orElse(recorded);
    }

    private AcceptorConnection connection(AcceptorList.Entry to) {
        return connections.computeIfAbsent(to, entry -> new AcceptorConnection(localAcceptor.group(), entry, client));
    }

    @Override
    public void listen(BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> newListener) {
        listener = newListener;
    }

    /** Notifies the local leader, if any, of votes that one of the group's acceptors has accepted. */
    void notifyListener(AcceptorId acceptorId, AcceptorReply.VotesAccepted votes) {
        listener.accept(acceptorId, votes);
    }

    /**
     * Reports votes that the local acceptor received directly to the current leader, if one is known. A single
     * best-effort attempt suffices: a leader that misses the report relays the votes and learns from the reply that
     * they were accepted.
     */
    void report(AcceptorId acceptorId, AcceptorReply.VotesAccepted votes) {
        String leader = localAcceptor.log().leadership().leader();
        if (layout.self().id().equals(leader)) {
            notifyListener(acceptorId, votes);
        } else {
            layout.node(leader)
                    .map(ClusterLayout.Node::url)
                    .ifPresent(url -> connection(new AcceptorList.Entry(acceptorId, url))
                            .report(new AcceptorRequest.VoteBundle(
                                    votes.transaction(), votes.registered(), votes.prepared())));
        }
    }
}
