package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.coordinator.ReplicaRequest;

/**
 * A request addressed to one acceptor.
 *
 * @param delayed whether to delay the request briefly, because the participant's direct vote may make it unnecessary
 */
public record AcceptorCall(AcceptorId to, AcceptorRequest request, boolean delayed) implements ReplicaRequest {

    /** Creates a call that is sent immediately. */
    public AcceptorCall(AcceptorId to, AcceptorRequest request) {
        this(to, request, false);
    }

    @Override
    public String replica() {
        return to.replica();
    }
}
