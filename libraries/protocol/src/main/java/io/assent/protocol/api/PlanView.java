package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code POST /v1/cluster/plan}: the steps that the cluster would take after a request.
 *
 * @param steps the steps, including those that remain of earlier requests; steps of different groups may overlap
 * @param waitingFor an obstacle that would halt the change after it is accepted; null if none is known
 * @param layout the layout after the last step; null for a change of the version
 */
public record PlanView(
        List<Step> steps,
        @Nullable String waitingFor,
        @Nullable LayoutView layout) {

    /**
     * One step of a change.
     *
     * @param action CREATE_REPLICA, COPY_REPLICA, REMOVE_REPLICA, MOVE_SLOTS, DRAIN_NODE, ACTIVATE_NODE, REMOVE_NODE,
     *     SET_REPLICAS or RAISE_VERSION; later versions may add values
     * @param group the affected group, which for MOVE_SLOTS is the source; null if there is none
     * @param node the affected node; null if there is none
     * @param description a human-readable description of the step
     */
    public record Step(
            String action,
            @Nullable Integer group,
            @Nullable String node,
            String description) {}
}
