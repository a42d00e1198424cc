package io.assent.coordinator.routing;

import java.nio.file.Path;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of this node.
 *
 * @param id ID of this node in assent.cluster.nodes. Consists of 1 to 64 letters, digits, dots, dashes or underscores.
 * @param dataDir Directory for the replicated log, its snapshots and the acceptor records. Created if it does not
 *     exist.
 */
@ConfigurationProperties("assent.node")
public record NodeProperties(
        @DefaultValue("n1") String id,
        @DefaultValue("./data") Path dataDir) {

    static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    public NodeProperties {
        if (!ID.matcher(id).matches()) {
            throw new IllegalArgumentException("assent.node.id must be 1 to 64 letters, digits, dots, dashes or"
                    + " underscores, but is \"" + id + "\".");
        }
    }
}
