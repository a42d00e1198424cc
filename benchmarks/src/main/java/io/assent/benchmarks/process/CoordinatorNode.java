package io.assent.benchmarks.process;

import io.assent.launcher.ChildProcess;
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
import org.jspecify.annotations.Nullable;

/** One coordinator process. It can be killed and restarted with its existing data. */
public final class CoordinatorNode implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final Duration START_TIMEOUT = Duration.ofMinutes(4);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(40);

    private final String id;
    private final int restPort = Ports.free();
    private final int raftPort = Ports.free();
    private final Path directory;
    private @Nullable ChildProcess process;
    private long started;
    private long ready;

    /**
     * Creates a node without starting it.
     *
     * @param directory an existing directory for its data and log
     */
    CoordinatorNode(String id, Path directory) {
        this.id = id;
        this.directory = directory;
    }

    /** Returns the node ID. */
    public String id() {
        return id;
    }

    /** Returns the base URL of the REST API. */
    public URI url() {
        return URI.create("http://" + HOST + ":" + restPort);
    }

    /** Builds the command line. The list of nodes must include this node. */
    void configure(ClusterSettings settings, List<CoordinatorNode> nodes) {
        List<String> arguments = new ArrayList<>();
        for (int i = 0; nodes.size() > 1 && i < nodes.size(); i++) {
            String name = "--assent.cluster.nodes[" + i + "].";
            arguments.add(name + "id=" + nodes.get(i).id());
            arguments.add(name + "url=" + nodes.get(i).url());
            arguments.add(name + "raft=" + HOST + ":" + nodes.get(i).raftPort);
        }
        createProcess(settings, arguments);
    }

    /** Builds the command line of a node that has addresses of its own instead of a list of nodes. */
    void configureWithAddresses(ClusterSettings settings) {
        createProcess(settings, List.of("--assent.node.url=" + url(), "--assent.node.raft=" + HOST + ":" + raftPort));
    }

    private void createProcess(ClusterSettings settings, List<String> clusterArguments) {
        List<String> arguments = new ArrayList<>(List.of(
                "--server.address=" + HOST,
                "--server.port=" + restPort,
                "--assent.node.id=" + id,
                "--assent.node.data-dir=" + directory.resolve(id)));
        arguments.addAll(clusterArguments);
        arguments.addAll(settings.arguments());
        process = new ChildProcess(
                id,
                settings.pinning().on(settings.pinning().all(), Java.jar(settings.jvm(), settings.jar(), arguments)),
                directory);
    }

    /** Starts the process without waiting for readiness. */
    public void start() {
        started = System.nanoTime();
        configured().start();
    }

    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Waits until the node reports that it is ready. */
    public void awaitReady(Control control) {
        ready = Polling.untilPresent("The readiness of " + id, START_TIMEOUT, POLL_INTERVAL, () -> {
            if (!isRunning()) {
                throw new IllegalStateException(configured().exitReport());
            }
            // A refused connection is cheaper than a failed request, and leaves the processors to the node.
            return Ports.isOpen(HOST, restPort)
                    ? control.get(url().resolve("/actuator/health/readiness")).map(body -> System.nanoTime())
                    : Optional.empty();
        });
    }

    /** Returns the seconds from the last {@link #start} until {@link #awaitReady} found the node ready. */
    public double secondsToReady() {
        return (ready - started) / 1e9;
    }

    private ChildProcess configured() {
        ChildProcess present = process;
        if (present == null) {
            throw new IllegalStateException("Coordinator " + id + " is not configured");
        }
        return present;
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
        return configured().log();
    }

    public long pid() {
        return configured().pid();
    }

    /** Returns the CPU time of the process since it started. */
    public Duration cpu() {
        return configured().cpu();
    }

    /** Kills the process without a graceful shutdown. */
    public void kill() {
        if (isRunning()) {
            // ChildProcess lists the descendants first, which would delay the signal.
            ProcessHandle.of(pid()).ifPresent(ProcessHandle::destroyForcibly);
        }
        configured().kill();
    }

    @Override
    public void close() {
        if (process != null) {
            process.close();
        }
    }
}
