package io.assent.coordinator.membership;

import io.assent.coordinator.catalog.ChangeRequests;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.api.PlanRequest;
import io.assent.protocol.api.PlanView;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Handles {@code POST /v1/cluster/plan}, which describes a change without making it. It is a route of its own because
 * earlier releases ignore unknown parameters, and would execute a change that a parameter marks as a dry run.
 */
@RestController
final class PlanController {

    private final VersionGate gate;
    private final ChangeRequests changes;

    PlanController(VersionGate gate, ChangeRequests changes) {
        this.gate = gate;
        this.changes = changes;
    }

    @PostMapping("/v1/cluster/plan")
    ResponseEntity<?> plan(@RequestBody(required = false) @Nullable PlanRequest body, HttpServletRequest request) {
        if (body == null || countChanges(body) != 1) {
            throw RefusedRequestException.of(
                    ProblemType.INVALID_REQUEST,
                    "A plan needs exactly one change. Set drain, cancelDrain, remove or version, or set one or both"
                            + " of groups and replicas.");
        }
        if (body.force() != null && body.remove() == null) {
            throw RefusedRequestException.ofField("force", "is valid only together with \"remove\"");
        }
        return body.version() == null
                ? changes.plan(body, request)
                : ResponseEntity.ok(
                        planVersion(VersionController.versionOf(new VersionController.VersionForm(body.version()))));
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

    private PlanView planVersion(int version) {
        Optional<String> obstacle = gate.obstacleTo(version);
        if (obstacle.isPresent()) {
            throw VersionController.conflict(version, obstacle.get());
        }
        int current = gate.versionInUse();
        PlanView.Step step = new PlanView.Step(
                "RAISE_VERSION", null, null, "Raise the cluster version from " + current + " to " + version);
        return new PlanView(version > current ? List.of(step) : List.of(), null, null);
    }
}
