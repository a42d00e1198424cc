package io.assent.coordinator.cluster.version;

/**
 * A node's report of its cluster versions, and the response body of {@code POST /v1/cluster/version}.
 *
 * @param node the node id
 * @param supported the highest version that the node's release supports
 * @param persisted the version that the node has persisted
 * @param newCluster whether the node was created as a member of a new cluster and has persisted no version yet
 */
record NodeVersion(String node, int supported, int persisted, boolean newCluster) {}
