package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/cluster/contradictions}.
 *
 * @param contradictions the contradictions that the responding nodes have recorded within the last day, newest first
 */
public record ContradictionsView(List<Entry> contradictions) {

    /**
     * One contradiction.
     *
     * @param node the id of the node that has met it
     * @param at the time at which it was last recorded
     * @param transaction the transaction id; absent if the contradiction has stopped the node
     * @param message a human-readable description of both sides
     */
    public record Entry(String node, String at, @Nullable String transaction, String message) {}
}
