package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/cluster/plan}. It describes exactly one change.
 *
 * @param drain the id of a node to drain
 * @param cancelDrain the id of a node whose drain to cancel
 * @param remove the id of a node to remove
 * @param force whether to remove a node that does not respond; only together with remove
 * @param groups the number of groups; may be combined with replicas
 * @param replicas the number of replicas of each group
 * @param version the cluster version
 */
public record PlanRequest(
        @Nullable String drain,
        @Nullable String cancelDrain,
        @Nullable String remove,
        @Nullable Boolean force,
        @Nullable Integer groups,
        @Nullable Integer replicas,
        @Nullable Integer version) {}
