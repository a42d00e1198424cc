package io.assent.coordinator.leader;

import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delivers protocol messages to participants and passes their replies back to the leader.
 *
 * <p>Each endpoint has its own queue, which retries a message until it receives a matching reply, or
 * until the message is replaced or withdrawn.
 */
public interface Delivery extends Endpoints {

    /** The maximum number of messages queued in one queue. */
    int QUEUE_CAPACITY = 1_024;

    /**
     * The destination of a message.
     *
     * @param participant the participant id, used for metrics and the circuit breaker
     * @param endpoint the participant's absolute URL
     * @param fallbackEndpoint the URL for second-phase messages if the endpoint refuses connections, or null
     */
    record Address(
            String participant, String endpoint, @Nullable String fallbackEndpoint) {}

    /** A message and its destination. */
    record Outbound(Address to, Message message) {}

    /**
     * Offers messages to the queue of one endpoint. A newer message for a branch replaces an older one.
     *
     * @param messages the messages, all addressed to that endpoint
     * @param listener notified of replies, and when the queue has capacity again
     * @return the number of messages accepted from the start of the list. If the queue could not accept all of them,
     *     {@link Listener#laneFree} is called once later
     */
    int offer(String endpoint, List<Outbound> messages, Listener listener);

    /**
     * Sends a best-effort message that no transaction is waiting on. If there is no capacity, the message is dropped
     * and {@link Listener#laneFree} is not guaranteed to follow.
     */
    void tell(Outbound outbound, Listener listener);

    /**
     * Sends inquiries to one endpoint in a single request, or to its fallback if that fails. They bypass the queue, in
     * which they would replace the COMMIT of their branch, and are not retried.
     *
     * @return the replies. The future never fails, and its dependent stages must not block
     */
    CompletableFuture<List<Reply>> inquire(Address to, List<Message> inquiries);

    /** Withdraws all queued messages that were offered with this listener. Called when a leader steps down. */
    void withdraw(Listener listener);

    /** Withdraws a message that has not been replied to but is no longer needed. */
    void withdraw(String endpoint, Message message, Listener listener);

    /** Returns a sentence for operators on why an endpoint is not responding, or null if no problem is known. */
    @Nullable
    String problemOf(String endpoint);

    /**
     * Checks in the background whether an endpoint accepts connections, for as long as this method is called at least once
     * a second. The result can be up to a second old.
     *
     * @return a sentence for operators if the endpoint has accepted none for the configured time, otherwise null
     */
    @Nullable
    String probe(String endpoint);

    /** Receives delivery results on the delivery threads. Implementations must not block or throw. */
    interface Listener {
        /** Called when a reply arrives. If the reply settles the message, the message has already left its queue. */
        void replied(Message message, Reply reply);

        /**
         * Called when a delivery attempt fails. The queue keeps retrying.
         *
         * @param error a description of the failure for operators
         */
        void failed(Message message, String error);

        /** Called when an endpoint's queue has capacity again. */
        void laneFree(String endpoint);
    }
}
