package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import io.assent.protocol.wire.ParticipantPaths;
import io.assent.protocol.wire.Urls;
import java.net.InetAddress;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationListener;

/**
 * Provides the URL of the participant's endpoint, from the configuration or from the web server once it has started.
 */
final class EndpointUrl implements ApplicationListener<WebServerInitializedEvent> {

    /** An unreachable placeholder for tests without a web server, where no coordinator can send requests. */
    private static final String PLACEHOLDER_URL = "http://127.0.0.1:1";

    private static final Logger LOG = LoggerFactory.getLogger(EndpointUrl.class);

    private final ServerProperties server;
    private final @Nullable URI configured;

    /** The endpoint URL. Null while it depends on the port of a web server that has not started. */
    private volatile @Nullable String resolved;

    /**
     * Creates the URL provider for the given server.
     *
     * @param hasWebServer whether a web server will run; false in a test with mock requests
     * @throws StartupRefusedException if a URL is required but not configured, or lacks the context path
     */
    EndpointUrl(ServerProperties server, @Nullable URI configured, boolean hasWebServer) {
        this.server = server;
        this.configured = configured;
        if (configured != null) {
            requireContextPath(configured);
            this.resolved = forBaseUrl(configured);
        } else if (!hasWebServer) {
            this.resolved = PLACEHOLDER_URL + ParticipantPaths.BRANCHES;
        } else if (listensOnLoopback()) {
            this.resolved = null; // Set by onApplicationEvent, once the port is known.
        } else {
            throw new StartupRefusedException(
                    "Unable to determine the URL of this participant, because the server listens on "
                            + (server.getAddress() == null ? "all addresses" : server.getAddress()) + ".",
                    "Set assent.participant.url to a base URL at which coordinators can reach this instance."
                            + " If everything runs on one machine, set server.address=127.0.0.1 instead.");
        }
    }

    /**
     * Checks that the URL ends with the application's context path. If it does not, a URL without any path is rejected.
     * A URL with a different path causes only a warning, because a proxy may rewrite that path.
     */
    private void requireContextPath(URI url) {
        String path =
                Urls.trimTrailingSlashes(Optional.ofNullable(url.getPath()).orElse(""));
        if (path.endsWith(contextPath())) {
            return;
        }
        if (path.isEmpty()) {
            throw new StartupRefusedException(
                    "Coordinators would be unable to reach this participant: assent.participant.url=" + url
                            + " lacks the context path " + contextPath() + " of the application.",
                    "Set assent.participant.url=" + Urls.trimTrailingSlashes(url.toString()) + contextPath() + ".");
        }
        LOG.warn(
                "assent.participant.url={} does not end with the application's context path {}. Coordinators"
                        + " can reach this participant only if a proxy rewrites the path.",
                url,
                contextPath());
    }

    private String contextPath() {
        return Urls.trimTrailingSlashes(
                Optional.ofNullable(server.getServlet().getContextPath()).orElse(""));
    }

    /** Returns whether the server listens only on a loopback address. */
    private boolean listensOnLoopback() {
        InetAddress address = server.getAddress();
        return address != null && address.isLoopbackAddress();
    }

    /** Returns the endpoint URL for the given base URL. */
    static String forBaseUrl(URI base) {
        return Urls.trimTrailingSlashes(base.toString()) + ParticipantPaths.BRANCHES;
    }

    @Override
    public void onApplicationEvent(WebServerInitializedEvent event) {
        InetAddress address = server.getAddress();
        // Another server, such as that of the management endpoints, has a namespace.
        boolean mainServer = event.getApplicationContext().getServerNamespace() == null;
        if (configured == null && mainServer && address != null) {
            resolved = baseUrlAt(address, event.getWebServer().getPort()) + ParticipantPaths.BRANCHES;
        }
    }

    private String baseUrlAt(InetAddress address, int port) {
        boolean ipv6 = address.getHostAddress().contains(":");
        String host = ipv6 ? "[" + address.getHostAddress() + "]" : address.getHostAddress();
        boolean tls = server.getSsl() != null && server.getSsl().isEnabled();
        return (tls ? "https" : "http") + "://" + host + ":" + port + contextPath();
    }

    /** Returns the endpoint URL, unless it depends on a web server that has not started. */
    Optional<String> ifKnown() {
        return Optional.ofNullable(resolved);
    }

    /** Returns the base URL of the application, to which the endpoint's path is appended. */
    String base() {
        String url = get();
        return url.substring(0, url.length() - ParticipantPaths.BRANCHES.length());
    }

    /**
     * Returns the endpoint URL.
     *
     * @throws IllegalStateException if the URL is not known yet
     */
    String get() {
        String url = resolved;
        if (url == null) {
            throw new IllegalStateException(
                    "The URL of this participant is unknown until its web server has started. If there is no"
                            + " embedded web server, set assent.participant.url.");
        }
        return url;
    }
}
