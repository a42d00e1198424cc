package io.assent.protocol.cluster;

import io.assent.protocol.state.ClusterNode;
import java.util.List;

/**
 * What a node reports to the {@link Planner}.
 *
 * @param node the node's id, replica id and addresses, according to the node itself
 * @param cluster the cluster id in the node's catalog
 * @param epoch the epoch of the latest catalog that the node has persisted and whose replicas it has opened and deleted
 * @param hosted the groups of which the node has a replica
 * @param room the free disk space above the node's reserve, in bytes
 * @param led the groups that the node leads
 */
public record NodeReport(
        ClusterNode node, long cluster, long epoch, List<Integer> hosted, long room, List<GroupReport> led) {}
