package io.assent.coordinator.security;

import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties for the participant endpoints that this node may call.
 *
 * @param allowedHosts Hosts that this node may call: host names, patterns such as *.bank.internal, IP addresses, or
 *     CIDR ranges such as 10.1.0.0/16. A range matches only IP addresses, never a name. A * in the last label does not
 *     match dots. Each entry may end in :port. Defaults to loopback if this node listens on loopback, and is required
 *     otherwise.
 */
@ConfigurationProperties("assent.delivery")
public record EndpointProperties(@DefaultValue List<String> allowedHosts) {

    public EndpointProperties {
        allowedHosts = List.copyOf(allowedHosts);
    }
}
