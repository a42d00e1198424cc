package io.assent.coordinator.search;

import io.assent.protocol.api.FoundTransactionView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One node's search results, returned to the node that queries the cluster.
 *
 * @param leads the groups that the node leads
 * @param found the matches in those groups
 * @param copied the matches from its replicas of groups for which it knows no leader; used only if no node leads the
 *     group
 * @param past the matches from its history
 */
record NodeSearchResult(List<Integer> leads, Part found, Part copied, Past past) {

    /**
     * The newest matches from a node's history.
     *
     * @param more whether there are older matches
     * @param cutOff whether the scan timed out or failed before it had covered all candidates
     * @param restarts when the node has restarted after a crash, newest first; null if its release does not know that
     */
    record Past(
            List<FoundTransactionView> transactions,
            boolean more,
            boolean cutOff,
            @Nullable List<Long> restarts) {
        static final Past NONE = new Past(List.of(), false, false, List.of());
    }

    /**
     * The newest matches from a set of groups.
     *
     * @param more whether there are older matches
     */
    record Part(List<FoundTransactionView> transactions, boolean more) {}
}
