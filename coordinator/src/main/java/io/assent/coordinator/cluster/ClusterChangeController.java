package io.assent.coordinator.cluster;

import io.assent.coordinator.cluster.scaling.ChangeRequests;
import io.assent.coordinator.cluster.version.VersionController;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.PlanRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Dispatches the requests that change the cluster, or plan a change, to the code for versions or for scaling. */
@RestController
final class ClusterChangeController {

    private final VersionController versions;
    private final ChangeRequests changes;

    ClusterChangeController(VersionController versions, ChangeRequests changes) {
        this.versions = versions;
        this.changes = changes;
    }

    /** A request for either a cluster version, or the numbers of groups and replicas. */
    record ClusterForm(
            @Nullable Integer version,
            @Nullable Integer groups,
            @Nullable Integer replicas) {}

    /** Starts changing the cluster at an operator's request. */
    @PatchMapping(ApiPaths.CLUSTER)
    ResponseEntity<?> change(@RequestBody(required = false) @Nullable ClusterForm body, HttpServletRequest request) {
        ClusterForm form = body == null ? new ClusterForm(null, null, null) : body;
        if (form.groups() == null && form.replicas() == null) {
            return versions.raise(form.version(), request);
        }
        if (form.version() != null) {
            throw RejectedRequestException.ofField("version", "must be set in a request of its own");
        }
        return changes.resize(form.groups(), form.replicas(), request);
    }

    /**
     * Describes a change without making it.
     */
    @PostMapping(ApiPaths.CLUSTER_PLAN)
    ResponseEntity<?> plan(@RequestBody(required = false) @Nullable PlanRequest body, HttpServletRequest request) {
        if (body == null || countChanges(body) != 1) {
            throw RejectedRequestException.of(
                    ProblemType.INVALID_REQUEST,
                    "A plan needs exactly one change. Set drain, cancelDrain, remove or version, or set one or both"
                            + " of groups and replicas.");
        }
        if (body.force() != null && body.remove() == null) {
            throw RejectedRequestException.ofField("force", "is valid only together with \"remove\"");
        }
        return body.version() == null ? changes.plan(body, request) : ResponseEntity.ok(versions.plan(body.version()));
    }

    private static long countChanges(PlanRequest body) {
        return Stream.of(
                        body.drain() != null,
                        body.cancelDrain() != null,
                        body.remove() != null,
                        body.version() != null,
                        body.groups() != null || body.replicas() != null)
                .filter(Boolean::booleanValue)
                .count();
    }
}
