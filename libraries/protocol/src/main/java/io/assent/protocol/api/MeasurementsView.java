package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/cluster/measurements}: the clock and the disk usage of each node.
 *
 * @param nodes the nodes that responded, starting with the one that received the request
 * @param missing the nodes that did not contribute their data; empty if all nodes responded
 */
public record MeasurementsView(List<Node> nodes, List<MissingNodeView> missing) {

    /**
     * The measurements of one node.
     *
     * @param id the node id
     * @param clockMillis the time of the clock that the node uses, in epoch milliseconds
     * @param clockOffsetMillis how far that clock is ahead of the first node's
     * @param clockErrorMillis the maximum error of the offset, which is half of the round trip
     * @param roomBytes the free disk space above the node's reserve
     * @param replicas the node's replicas
     * @param ready whether the node has joined and caught up, as its readiness probe requires; null if unknown
     */
    public record Node(
            String id,
            long clockMillis,
            long clockOffsetMillis,
            long clockErrorMillis,
            long roomBytes,
            List<Replica> replicas,
            @Nullable Boolean ready) {}

    /**
     * The size of a replica.
     *
     * @param group the group number
     * @param bytes the size of the latest snapshot and the log files after it, or the received part of a new snapshot
     */
    public record Replica(int group, long bytes) {}
}
