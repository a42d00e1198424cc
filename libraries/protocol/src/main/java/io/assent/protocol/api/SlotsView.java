package io.assent.protocol.api;

import java.util.List;

/**
 * The response body of {@code GET /v1/cluster/slots}: the table that maps the hash slot of an idempotency key to the
 * group that begins its transaction.
 *
 * @param version the table version, which increases with every change
 * @param slots non-overlapping ranges in ascending order that together cover slots 0 to 16,383
 */
public record SlotsView(long version, List<Range> slots) {

    /**
     * A range of hash slots that is owned by one group.
     *
     * @param from the first slot
     * @param to the last slot, inclusive
     * @param group the number of the owning group
     */
    public record Range(int from, int to, int group) {}
}
