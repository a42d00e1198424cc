package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The process of a counter service, and that of its resolver if it has one. */
public final class ServiceUnderTest implements AutoCloseable {

    static final String PARTICIPANT = "counter";

    private final Testbed testbed;
    private final Server service;
    private final @Nullable Server resolver;

    /**
     * Creates the processes from shell commands, without starting them.
     *
     * @param directory an existing directory for their logs
     */
    public ServiceUnderTest(Testbed testbed, String command, @Nullable String resolverCommand, Path directory) {
        this.testbed = testbed;
        List<String> variables = new ArrayList<>(List.of(
                "ASSENT_COORDINATORS=" + testbed.proxy().url(),
                "ASSENT_PARTICIPANT=" + PARTICIPANT,
                "ASSENT_SECURITY_SECRET=" + testbed.secret()));
        resolver = resolverCommand == null ? null : server("resolver", resolverCommand, variables, directory);
        if (resolver != null) {
            variables.add("ASSENT_RESOLVER=" + resolver.url());
        }
        service = server("service", command, variables, directory);
    }

    private static Server server(String name, String command, List<String> variables, Path directory) {
        URI url = Ports.freeUrl();
        List<String> words = new ArrayList<>(List.of("env", "PORT=" + url.getPort()));
        words.addAll(variables);
        words.addAll(List.of("sh", "-c", command));
        return new Server(name, url, words, directory);
    }

    Testbed testbed() {
        return testbed;
    }

    /** Starts the resolver first, because it installs the SQL functions that the service calls. */
    void start() {
        Server first = resolver;
        if (first != null) {
            first.start();
            first.awaitReady(Testbed.STARTUP_TIMEOUT, () -> isListening(first));
        }
        service.start();
        service.awaitReady(Testbed.STARTUP_TIMEOUT, this::isReady);
    }

    private boolean isReady() {
        Response response = read("ready");
        if (response.lost() || response.status() == 503) {
            return false;
        }
        if (!response.succeeded() || !response.json().path("value").isIntegralNumber()) {
            throw new SetupException("GET /counters/ready returned " + response
                    + ". The service must return {\"value\": 0} for a counter that does not exist. "
                    + service.logTail());
        }
        return true;
    }

    private static boolean isListening(Server server) {
        return Ports.isOpen(server.url().getHost(), server.url().getPort());
    }

    private Stream<Server> processes() {
        return resolver == null ? Stream.of(service) : Stream.of(service, resolver);
    }

    void restart() {
        close();
        if (!Polling.within(JsonClient.TIMEOUT, () -> processes().noneMatch(ServiceUnderTest::isListening))) {
            throw new SetupException(
                    "The service or its resolver still accepts connections after its command was killed."
                            + " Run it as a child of the command, and not as a daemon or in a container.");
        }
        start();
    }

    /** Describes a process that is no longer running. */
    Optional<String> exitReport() {
        return processes()
                .filter(process -> !process.isAlive())
                .map(Server::exitReport)
                .findFirst();
    }

    Response read(String counter) {
        return testbed.http().get(service.url().resolve("/counters/" + counter));
    }

    Response add(String counter, Map<String, String> headers, Object body, Duration timeout) {
        return testbed.http().post(service.url().resolve("/counters/" + counter + "/add"), headers, body, timeout);
    }

    /** Kills the processes. */
    @Override
    public void close() {
        processes().forEach(Server::kill);
    }
}
