package io.assent.coordinator.membership;

import io.assent.coordinator.catalog.ChangeRequests;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.ClusterVersion;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code PATCH /v1/cluster}, and the requests with which nodes raise the cluster version. */
@RestController
final class VersionController {

    static final String NODE_PATH = "/v1/cluster/version";

    private static final Logger LOG = LoggerFactory.getLogger(VersionController.class);
    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final VersionGate gate;
    private final ChangeRequests changes;

    VersionController(VersionGate gate, ChangeRequests changes) {
        this.changes = changes;
        this.gate = gate;
    }

    /** A request for a cluster version. */
    record VersionForm(@Nullable Integer version) {}

    /** A request for either a cluster version, or the numbers of groups and replicas. */
    record ClusterForm(
            @Nullable Integer version,
            @Nullable Integer groups,
            @Nullable Integer replicas) {}

    /** Starts changing the cluster at an operator's request. */
    @PatchMapping("/v1/cluster")
    ResponseEntity<?> change(@RequestBody(required = false) @Nullable ClusterForm body, HttpServletRequest request) {
        ClusterForm form = body == null ? new ClusterForm(null, null, null) : body;
        if (form.groups() == null && form.replicas() == null) {
            return raise(versionOf(new VersionForm(form.version())), request);
        }
        if (form.version() != null) {
            throw RefusedRequestException.ofField("version", "must be set in a request of its own");
        }
        return changes.resize(form.groups(), form.replicas(), request);
    }

    private ResponseEntity<?> raise(int version, HttpServletRequest request) {
        AUDIT.info(
                "An operator requests a cluster version: version={} caller=\"{}\"",
                version,
                Caller.of(request).description());
        Optional<String> obstacle;
        try {
            obstacle = gate.raise(version);
        } catch (IOException e) {
            throw notPersisted(e);
        }
        if (obstacle.isPresent()) {
            throw conflict(version, obstacle.get());
        }
        return ResponseEntity.accepted().build();
    }

    static RefusedRequestException conflict(int version, String obstacle) {
        return RefusedRequestException.of(
                ProblemType.CLUSTER_CONFLICT,
                "The cluster version cannot be set to " + version + ": " + obstacle
                        + ". A version can only be raised, and every node must be running a release that supports it.");
    }

    /** Persists a version at another node's request, and reports this node's versions. */
    @Hidden // Used only between nodes.
    @PostMapping(NODE_PATH)
    NodeVersion persist(@RequestBody(required = false) @Nullable VersionForm body) {
        try {
            return gate.persist(versionOf(body));
        } catch (IOException e) {
            throw notPersisted(e);
        }
    }

    static int versionOf(@Nullable VersionForm body) {
        Integer version = body == null ? null : body.version();
        if (version == null || version < 0) {
            throw RefusedRequestException.ofField(
                    "version", "must be a cluster version, for example " + ClusterVersion.LATEST);
        }
        return version;
    }

    private static RefusedRequestException notPersisted(IOException cause) {
        LOG.debug("Failed to persist the cluster version", cause);
        return RefusedRequestException.of(
                ProblemType.NOT_READY,
                "This node could not persist the cluster version: " + cause + ". Check its data directory and retry.");
    }
}
