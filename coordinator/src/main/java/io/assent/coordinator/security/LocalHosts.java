package io.assent.coordinator.security;

import io.assent.transport.BearerToken;
import io.assent.transport.HostList;
import io.assent.transport.IpAddresses;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Protects a node without a secret from web pages. A browser on the same machine can reach the loopback interface,
 * either with a cross-origin request or under a foreign name that resolves to it (DNS rebinding).
 *
 * <p>Such a node also rejects a bearer token. Its sender believes that the node checks it, so the node's own secret is
 * missing by mistake.
 */
public final class LocalHosts {

    private static final String REMEDY = " To serve other callers, set assent.security.secret, or set"
            + " assent.security.open=true if a proxy in front of this coordinator authenticates them.";

    private final Set<String> names;

    /** Accepts these configured host names in addition to localhost and the loopback addresses. */
    public LocalHosts(Collection<String> names) {
        this.names = names.stream().map(HostList::normalize).collect(Collectors.toUnmodifiableSet());
    }

    /** Throws {@link AccessRejectedException} if the request has a foreign host, a foreign origin or a bearer token. */
    void require(HttpServletRequest request) {
        if (!contains(request.getServerName())) {
            throw AccessRejectedException.forbidden("A coordinator without a secret serves only localhost, loopback"
                    + " addresses and the hosts in assent.cluster.nodes, assent.cluster.join and assent.node.url. The Host header names another host."
                    + REMEDY);
        }
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        if (origin != null && !contains(hostOf(origin))) {
            throw AccessRejectedException.forbidden("A coordinator without a secret rejects requests from web pages on"
                    + " other hosts. The Origin header names another host." + REMEDY);
        }
        if (BearerToken.fromHeader(request.getHeader(HttpHeaders.AUTHORIZATION)) != null) {
            throw AccessRejectedException.unauthenticated("The request has a secret, but this coordinator has none and"
                    + " would admit anyone. Set assent.security.secret on the coordinator, or remove the caller's"
                    + " secret.");
        }
    }

    /** Returns whether the host of a URL or header names this machine. */
    public boolean contains(@Nullable String host) {
        if (host == null) {
            return false;
        }
        String name = HostList.normalize(host);
        return name.equals("127.0.0.1")
                || name.equals("localhost")
                || name.endsWith(".localhost")
                || names.contains(name)
                || IpAddresses.parse(name)
                        .filter(InetAddress::isLoopbackAddress)
                        .isPresent();
    }

    private static @Nullable String hostOf(String origin) {
        try {
            return new URI(origin).getHost();
        } catch (URISyntaxException e) {
            return null;
        }
    }
}
