package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * An event in the {@code GET /v1/events} stream, which covers all transactions that match the request's filters.
 *
 * @param transaction the transaction id
 * @param name the transaction's name; absent if it has none
 * @param at the time at which the leader observed the event
 * @param node the id of the node that was the transaction's leader at that time
 * @param type the type of the event, as in {@link EventView}
 * @param branch the affected participant; absent if the event is not specific to one branch
 * @param detail additional information, such as a vote or an abort reason; absent if there is none
 */
public record LiveEventView(
        String transaction,
        @Nullable String name,
        String at,
        String node,
        String type,
        @Nullable String branch,
        @Nullable String detail) {}
