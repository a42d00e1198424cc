package io.assent.coordinator.config;

import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.security.LocalHosts;
import io.assent.transport.Tls;
import java.net.URI;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Derives from the cluster and server properties how nodes connect to each other, and which host names are local. */
@Configuration(proxyBeanMethods = false)
public class NetworkConfiguration {

    /** The TLS configuration of REST requests to other nodes. It defaults to that of this node's own server. */
    @Bean
    Tls nodeTls(ClusterProperties cluster, ServerProperties server, SslBundles bundles) {
        String property = "assent.cluster.ssl-bundle";
        Ssl ssl = server.getSsl();
        if (cluster.sslBundle() != null || ssl == null || !ssl.isEnabled()) {
            return Tls.of(property, cluster.sslBundle(), bundles);
        }
        Tls tls = Tls.likeServer(
                property + ", which defaults to server.ssl",
                WebServerSslBundle.get(ssl, bundles),
                ssl.getClientAuth() == Ssl.ClientAuth.NEED);
        if (StringUtils.hasText(ssl.getBundle())) {
            bundles.addBundleUpdateHandler(ssl.getBundle(), tls::renew);
        }
        return tls;
    }

    @Bean
    public LocalHosts localHosts(NodeProperties self, ClusterProperties cluster, Environment environment) {
        Stream<String> nodes = Stream.concat(
                        cluster.nodes().stream().flatMap(node -> Stream.ofNullable(node.url())),
                        Stream.concat(Stream.ofNullable(cluster.join()), Stream.ofNullable(self.url())))
                .map(URI::getHost);
        // ServerProperties has only the resolved address, not the name that was configured.
        Stream<String> address = Stream.ofNullable(environment.getProperty("server.address"));
        Stream<String> sagas =
                Optional.ofNullable(environment.getProperty("assent.lra.url", URI.class)).map(URI::getHost).stream();
        return new LocalHosts(
                Stream.of(nodes, address, sagas).flatMap(hosts -> hosts).toList());
    }
}
