package io.assent.coordinator.paxos;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Gives a group's leader access to the local acceptor and to the acceptors of the other replicas. */
public interface Acceptors {

    /** Returns the id of this node's acceptor for the group, or null until its storage is open. */
    @Nullable
    AcceptorId self();

    /**
     * Queries every replica of the group for its current acceptor id. Completes with the list in cluster layout order,
     * or with an empty result if any replica does not provide its id in time.
     */
    CompletableFuture<Optional<AcceptorList>> discover();

    /**
     * Sends a request to one acceptor, without retries. The local acceptor is called directly.
     *
     * <p>Completes exceptionally if there is no reply within 2 seconds or too many requests are queued. The acceptor
     * may still have recorded the request.
     */
    CompletableFuture<AcceptorReply> ask(AcceptorList.Entry to, AcceptorRequest request);

    /**
     * Sets the only listener for votes that participants sent directly to an acceptor on any node.
     *
     * @param listener receives the acceptor and the votes that it has durably accepted; called on any thread and must
     *     not block
     */
    void listen(BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> listener);
}
