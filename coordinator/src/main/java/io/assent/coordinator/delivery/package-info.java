/**
 * Delivers messages to participants in batches over HTTP, with one queue per endpoint, and reports the replies.
 *
 * <p>This package decides nothing about a transaction. The leader runtime offers it messages through the interface
 * {@code Delivery}. A message is retried until it receives a reply or is replaced or withdrawn, or expires, so a
 * participant may receive it several times.
 *
 * <ol>
 *   <li>{@link QueuedDelivery} passes the message to the {@code EndpointQueue} of its URL, which all groups share.
 *   <li>The queue's {@code Backlog} keeps only the latest message for each branch.
 *   <li>{@code RouteSelector} selects the endpoint or, while that refuses connections, the fallback endpoint of a
 *       second-phase message.
 *   <li>{@code ParticipantClient} sends the batch in one request, whose response contains the replies.
 * </ol>
 *
 * <p>Two kinds of failure have separate backoffs. After a failed request, the {@code Route} delays all messages to its
 * URL. If a request succeeds without a reply to one of its messages, the backlog delays only that message.
 *
 * <p>The queues are bounded and are not persisted. A message that does not fit, or that a crash loses, is derived again
 * from the state of its transaction.
 */
@NullMarked
package io.assent.coordinator.delivery;

import org.jspecify.annotations.NullMarked;
