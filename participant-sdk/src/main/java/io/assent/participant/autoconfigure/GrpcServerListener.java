package io.assent.participant.autoconfigure;

import io.assent.participant.internal.xa.engine.ParticipantEngine;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationListener;
import org.springframework.grpc.server.lifecycle.GrpcServerLifecycleEvent;
import org.springframework.grpc.server.lifecycle.GrpcServerShutdownEvent;
import org.springframework.grpc.server.lifecycle.GrpcServerStartedEvent;

/** Learns the port of the gRPC server, and lets the participants drain before that server stops. */
final class GrpcServerListener implements InstanceAddress, ApplicationListener<GrpcServerLifecycleEvent> {

    private final ObjectProvider<ParticipantEngine> engines;
    private final boolean runsInServlet;

    /** Zero until a server listens at a port of its own. */
    private volatile int port;

    GrpcServerListener(ObjectProvider<ParticipantEngine> engines, boolean runsInServlet) {
        this.engines = engines;
        this.runsInServlet = runsInServlet;
    }

    @Override
    public void onApplicationEvent(GrpcServerLifecycleEvent event) {
        if (event instanceof GrpcServerStartedEvent started && started.getPort() > 0) {
            port = started.getPort();
        } else if (event instanceof GrpcServerShutdownEvent) {
            // The server stops in the first phase, but the transactions with a branch here may still have calls to
            // make.
            engines.forEach(engine -> engine.drain().stop());
        }
    }

    /** The host is that of the participant's endpoint, which reaches this instance and no other. */
    @Override
    public @Nullable String at(String endpoint) {
        if (port == 0 && !runsInServlet) {
            return null;
        }
        URI url = URI.create(endpoint);
        int defaultPort = "https".equalsIgnoreCase(url.getScheme()) ? 443 : 80;
        int webPort = url.getPort() < 0 ? defaultPort : url.getPort();
        return url.getHost() == null ? null : "grpc://" + url.getHost() + ":" + (runsInServlet ? webPort : port);
    }
}
