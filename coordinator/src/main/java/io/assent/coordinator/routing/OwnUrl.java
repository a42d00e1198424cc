package io.assent.coordinator.routing;

import java.net.InetAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.stereotype.Component;

/**
 * Provides the base URL of this node's REST API. This is the configured URL or, for a standalone node, the address on
 * which the server actually listens.
 */
@Component
public final class OwnUrl implements ApplicationListener<WebServerInitializedEvent> {

    private final String scheme;
    private final String host;
    private final String contextPath;
    private final @Nullable String configuredUrl;
    private volatile String listeningUrl;

    /** Takes the URL from the layout, or derives it from the server properties if the layout has none. */
    public OwnUrl(ClusterLayout layout, ServerProperties server) {
        configuredUrl = layout.self().url();
        InetAddress address = server.getAddress();
        contextPath = Objects.requireNonNullElse(server.getServlet().getContextPath(), "");
        scheme = server.getSsl() != null && server.getSsl().isEnabled() ? "https" : "http";
        host = address == null || address.isAnyLocalAddress() ? "localhost" : text(address);
        Integer port = server.getPort();
        listeningUrl = urlWithPort(port == null ? 8080 : port);
    }

    private String urlWithPort(int port) {
        return scheme + "://" + host + ":" + port + contextPath;
    }

    private static String text(InetAddress address) {
        String text = address.getHostAddress();
        return text.indexOf(':') < 0 ? text : "[" + text + "]";
    }

    @Override
    public void onApplicationEvent(WebServerInitializedEvent event) {
        boolean main = event.getApplicationContext() instanceof ServletWebServerApplicationContext context
                && context.getServerNamespace() == null;
        if (main) {
            listeningUrl = urlWithPort(event.getWebServer().getPort());
        }
    }

    /** Returns the URL, without a trailing slash. */
    public String get() {
        return configuredUrl == null ? listeningUrl : configuredUrl;
    }

    /** Returns the URL on which the server listens, even if another is configured. It has no trailing slash. */
    public String listeningUrl() {
        return listeningUrl;
    }
}
