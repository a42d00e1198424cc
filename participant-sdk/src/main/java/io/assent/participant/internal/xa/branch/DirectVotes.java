package io.assent.participant.internal.xa.branch;

import io.assent.protocol.message.Message;

/**
 * Sends votes directly to the acceptors of a PAXOS_COMMIT transaction, which saves the hop through the leader (section
 * 3.2 of the protocol rules).
 *
 * <p>This is only an optimization. If the leader receives no report from the acceptors, it relays the vote from the
 * reply.
 */
@FunctionalInterface
public interface DirectVotes {

    /** Leaves all votes for the leader to relay. */
    DirectVotes NONE = prepare -> false;

    /**
     * Sends a branch's YES vote without blocking. The branch must be durably prepared (Q5).
     *
     * @param prepare the message to which this vote is the reply
     * @return true if the vote is being sent to the acceptors, false if nothing was sent
     */
    boolean cast(Message.Prepare prepare);
}
