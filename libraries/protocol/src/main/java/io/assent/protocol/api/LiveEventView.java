package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * An event in the {@code GET /v1/events} stream, which covers all transactions that match the request's filters.
 *
 * @param transaction the transaction id
 * @param name the transaction's name; absent if it has none
 * @param at the time at which the leader observed the event; this field and the following ones are the same as in
 *     {@link EventView}
 */
public record LiveEventView(
        String transaction,
        @Nullable String name,
        String at,
        String node,
        String type,
        @Nullable String branch,
        @Nullable String detail) {}
