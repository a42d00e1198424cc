package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** A coordinator process behind a {@link FaultProxy}. Several services can share one testbed. */
public final class Testbed implements AutoCloseable {

    static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(3);

    private final String secret = UUID.randomUUID().toString();
    private final JsonClient http = new JsonClient();
    private final FaultProxy proxy;
    private final Server coordinator;

    /**
     * Starts the coordinator without waiting for it.
     *
     * @param program the coordinator's {@linkplain Jvm#command program}
     * @param directory an existing directory for its data and its log
     */
    public Testbed(List<String> program, Path directory) throws IOException {
        URI url = Ports.freeUrl();
        proxy = new FaultProxy(http, url);
        List<String> arguments = List.of(
                "--spring.config.location=optional:classpath:/",
                "--assent.node.data-dir=" + directory.resolve("coordinator"),
                "--assent.delivery.allowed-hosts=localhost," + url.getHost(),
                // The kit's own messages have no signature, so the service needs to verify none.
                "--assent.security.participant-secret-hosts=localhost," + url.getHost(),
                "--assent.delivery.resend-max-delay=250ms",
                "--assent.delivery.retry-max-delay=1s",
                // A leader that steps down after a stall would abort the open transactions.
                "--assent.raft.election.step-down-wait=60s");
        // The inherited variables and the configuration files in the working directory are meant for the service.
        List<String> command =
                new ArrayList<>(List.of("env", "-i", "LC_ALL=C.UTF-8", "ASSENT_SECURITY_SECRET=" + secret));
        command.addAll(Jvm.springBoot(
                Stream.concat(proxy.jvmOptions().stream(), program.stream()).toList(), arguments, url));
        coordinator = new Server("coordinator", url, command, directory);
        coordinator.start();
    }

    void awaitReady() {
        coordinator.awaitReady(
                STARTUP_TIMEOUT,
                () -> http.get(coordinator.url().resolve("/actuator/health/readiness"))
                        .succeeded());
    }

    String secret() {
        return secret;
    }

    JsonClient http() {
        return http;
    }

    FaultProxy proxy() {
        return proxy;
    }

    /** Sends an initiator's request to the coordinator, and retries it while the coordinator is unavailable. */
    Response request(String path, Object body) {
        return Polling.untilPresent("the coordinator responds to " + path, STARTUP_TIMEOUT, () -> {
            if (!coordinator.isAlive()) {
                throw new SetupException(coordinator.exitReport());
            }
            return Optional.of(http.post(
                            coordinator.url().resolve(path),
                            Map.of("Authorization", "Bearer " + secret),
                            body,
                            JsonClient.TIMEOUT))
                    .filter(response -> !response.lost() && response.status() != 429 && response.status() != 503);
        });
    }

    @Override
    public void close() {
        coordinator.kill();
        proxy.close();
        http.close();
    }
}
