package io.assent.participant.internal.xa.branch;

import io.assent.protocol.Member;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.function.Consumer;

/**
 * Queries other members of a transaction for their state when no coordinator reports the outcome (section 4 of the
 * protocol rules).
 *
 * <p>Their replies can decide a branch, so only members named by a coordinator are queried, authenticated with the
 * cluster's secret.
 */
@FunctionalInterface
public interface PeerInquirer {

    /** Sends no inquiries. */
    PeerInquirer NONE = (peer, inquiry, onReply) -> {};

    /**
     * Sends an inquiry to one peer without blocking.
     *
     * @param peer the peer, as named by a coordinator
     * @param inquiry the inquiry, which identifies the inquiring branch
     * @param onReply called once on another thread if the peer replies, and otherwise never
     */
    void inquire(Member peer, Message.Inquire inquiry, Consumer<Reply.StateReported> onReply);
}
