package io.assent.benchmarks.process;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One coordinator process. It can be killed and restarted with its existing data. */
public final class CoordinatorNode implements AutoCloseable {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(4);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(40);

    private final Node node;
    private final ClusterSettings settings;
    private final Path directory;
    private ChildProcess process;
    private long started;
    private long ready;

    /**
     * Creates a node without starting it.
     *
     * @param directory an existing directory for its data and log
     * @param membership the arguments that make it part of a cluster
     */
    CoordinatorNode(Node node, ClusterSettings settings, Path directory, List<String> membership) {
        this.node = node;
        this.settings = settings;
        this.directory = directory;
        this.process = createProcess(membership);
    }

    /** Returns the node ID. */
    public String id() {
        return node.id();
    }

    /** Returns the base URL of the REST API. */
    public URI url() {
        return node.url();
    }

    int raftPort() {
        return node.raftPort();
    }

    /** Sends the process a signal such as {@code STOP}. */
    void signal(String name) {
        process.signal(name);
    }

    /** Builds the command line of a node that has addresses of its own instead of a list of nodes. */
    void configureWithAddresses() {
        process = createProcess(node.addresses());
    }

    private ChildProcess createProcess(List<String> membership) {
        List<String> arguments = new ArrayList<>(Jvm.listenAt(url()));
        arguments.addAll(node.arguments(directory, membership));
        arguments.addAll(settings.arguments());
        return new ChildProcess(
                id(),
                settings.pinning().on(settings.pinning().all(), Java.jar(settings.jvm(), settings.jar(), arguments)),
                directory);
    }

    /** Starts the process without waiting for readiness. */
    public void start() {
        started = System.nanoTime();
        process.start();
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    /** Waits until the node reports that it is ready. */
    public void awaitReady(Control control) {
        ready = Polling.untilPresent("The readiness of " + id(), START_TIMEOUT, POLL_INTERVAL, () -> {
            if (!isRunning()) {
                throw new IllegalStateException(process.exitReport());
            }
            // A refused connection is cheaper than a failed request, and leaves the processors to the node.
            return Ports.isOpen(url().getHost(), url().getPort())
                    ? control.get(url().resolve("/actuator/health/readiness")).map(body -> System.nanoTime())
                    : Optional.empty();
        });
    }

    /** Returns the seconds from the last {@link #start} until {@link #awaitReady} found the node ready. */
    public double secondsToReady() {
        return (ready - started) / 1e9;
    }

    /** Requests a backup of group 0, which takes a checkpoint, and does not download it. */
    public void checkpoint() throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                url().resolve("/v1/cluster/groups/0/snapshot").toURL().openConnection();
        connection.setRequestMethod("POST");
        if (connection.getResponseCode() != 200) {
            throw new IOException("A backup failed with status " + connection.getResponseCode());
        }
        connection.disconnect();
    }

    /** Returns the file that receives the output of the process. */
    public Path log() {
        return process.log();
    }

    public long pid() {
        return process.pid();
    }

    /** Returns the CPU time of the process since it started. */
    public Duration cpu() {
        return process.cpu();
    }

    /** Kills the process without a graceful shutdown. */
    public void kill() {
        if (isRunning()) {
            // ChildProcess lists the descendants first, which would delay the signal.
            ProcessHandle.of(pid()).ifPresent(ProcessHandle::destroyForcibly);
        }
        process.kill();
    }

    @Override
    public void close() {
        process.close();
    }
}
