package io.assent.coordinator.cluster.version;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A node's report of its cluster versions, and the response body of {@code POST /v1/cluster/version}.
 *
 * @param node the node id
 * @param supported the highest version that the node's release supports
 * @param persisted the version that the node has persisted
 */
record NodeVersion(String node, int supported, int persisted) {

    /** Release 0.0.10 requires this field in a report. */
    @JsonProperty
    boolean newCluster() {
        return false;
    }
}
