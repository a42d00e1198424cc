package io.assent.protocol.api;

import java.util.List;

/**
 * The response body of {@code GET /v1/transactions/{id}/events}.
 *
 * @param events the events in the order in which they occurred
 * @param complete false if events may be missing, because the leader changed or more events occurred than are retained
 */
public record EventsView(List<EventView> events, boolean complete) {}
