package io.assent.benchmarks.process;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Ports;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One coordinator process of a cluster; it can be killed and started again on its data. */
public final class CoordinatorNode implements AutoCloseable {

    private static final String HOST = "127.0.0.1";

    private final String id;
    private final int restPort = Ports.free();
    private final int raftPort = Ports.free();
    private final Path directory;
    private @Nullable ChildProcess process;

    /**
     * A node that is not started.
     *
     * @param directory for its data and log, which must exist
     */
    CoordinatorNode(String id, Path directory) {
        this.id = id;
        this.directory = directory;
    }

    /** Its id in the cluster. */
    public String id() {
        return id;
    }

    /** Base URL of its REST API. */
    public URI url() {
        return URI.create("http://" + HOST + ":" + restPort);
    }

    /** How it is started, with all nodes of the cluster, its own included. */
    void configure(ClusterSettings settings, List<CoordinatorNode> nodes) {
        List<String> arguments = new ArrayList<>(List.of(
                "--server.address=" + HOST,
                "--server.port=" + restPort,
                "--assent.node.id=" + id,
                "--assent.node.data-dir=" + directory.resolve(id)));
        for (int i = 0; nodes.size() > 1 && i < nodes.size(); i++) {
            String name = "--assent.cluster.nodes[" + i + "].";
            arguments.add(name + "id=" + nodes.get(i).id());
            arguments.add(name + "url=" + nodes.get(i).url());
            arguments.add(name + "raft=" + HOST + ":" + nodes.get(i).raftPort);
        }
        arguments.addAll(settings.arguments());
        process = new ChildProcess(
                id,
                settings.pinning().on(settings.pinning().all(), Java.jar(settings.jvm(), settings.jar(), arguments)),
                directory);
    }

    /** Starts it; it is not ready yet. */
    public void start() {
        configured().start();
    }

    /** Whether its process runs. */
    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Returns when it says that it is ready. */
    public void awaitReady(Control control) {
        configured()
                .awaitReady(
                        Duration.ofMinutes(4),
                        () -> control.get(url().resolve("/actuator/health/readiness"))
                                .isPresent());
    }

    private ChildProcess configured() {
        ChildProcess present = process;
        if (present == null) {
            throw new IllegalStateException("Coordinator " + id + " is not configured");
        }
        return present;
    }

    /** Its process id. */
    public long pid() {
        return configured().pid();
    }

    /** User and system time of its process since that started. */
    public Duration cpu() {
        return configured().cpu();
    }

    /** Ends it without a word. */
    public void kill() {
        configured().kill();
    }

    @Override
    public void close() {
        if (process != null) {
            process.close();
        }
    }
}
