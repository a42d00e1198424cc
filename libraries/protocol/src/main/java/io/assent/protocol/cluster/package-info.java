/**
 * The rules by which a cluster changes its nodes, replicas, groups and slots (section 7 of the rules).
 *
 * <p>{@link io.assent.protocol.cluster.ClusterRequests} turns a request into a new target. The {@link
 * io.assent.protocol.cluster.Planner} orders one step towards it at a time, which the leaders of the groups execute as
 * {@link io.assent.protocol.cluster.ReplicaChange} and {@link io.assent.protocol.cluster.SlotExport} prescribe.
 */
@NullMarked
package io.assent.protocol.cluster;

import org.jspecify.annotations.NullMarked;
