package io.assent.coordinator.membership;

import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.api.ProblemType;
import io.swagger.v3.oas.annotations.Hidden;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles the requests that raise the cluster version. */
@RestController
final class VersionController {

    static final String NODE_PATH = "/v1/cluster/version";

    private static final Logger LOG = LoggerFactory.getLogger(VersionController.class);

    private final VersionGate gate;

    VersionController(VersionGate gate) {
        this.gate = gate;
    }

    /** A request for a cluster version. */
    record VersionForm(@Nullable Integer version) {}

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

    private static int versionOf(@Nullable VersionForm body) {
        Integer version = body == null ? null : body.version();
        if (version == null || version < 0) {
            throw RefusedRequestException.ofField("version", "must be a cluster version, for example 1");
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
