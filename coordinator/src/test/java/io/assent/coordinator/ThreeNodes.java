package io.assent.coordinator;

import io.assent.launcher.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Runs three real nodes, n1 to n3, in one process, each with its own directory and ports. */
final class ThreeNodes implements AutoCloseable {

    /** A garbage collection pauses all three nodes, sometimes for over a second, and must not cause an election. */
    static final List<String> SLOW_ELECTIONS = List.of(
            "--assent.raft.election.timeout-min=3s",
            "--assent.raft.election.timeout-max=5s",
            "--assent.raft.election.step-down-wait=10s");

    private final Path directory;
    private final List<String> common;
    private final Map<Integer, ConfigurableApplicationContext> running = new ConcurrentSkipListMap<>();
    private final List<Integer> ports = Ports.free(6);

    /**
     * Creates the cluster without starting any node.
     *
     * @param directory the parent of the nodes' data directories
     * @param common command-line arguments for all nodes
     */
    ThreeNodes(Path directory, String... common) {
        this.directory = directory;
        this.common = List.of(common);
    }

    void startAll() {
        for (int number = 1; number <= 3; number++) {
            start(number);
        }
    }

    /**
     * Starts a node and returns once it serves requests. It may not be ready yet.
     *
     * @param own additional command-line arguments for this node
     */
    void start(int number, String... own) {
        run(number, context -> {}, own);
    }

    /** Starts a node on another thread. It can be {@linkplain #stop stopped} once it serves requests. */
    CompletableFuture<Void> startInBackground(
            int number, ApplicationContextInitializer<GenericApplicationContext> initializer, String... own) {
        return CompletableFuture.runAsync(() -> run(number, initializer, own), task -> new Thread(task).start());
    }

    private void run(int number, ApplicationContextInitializer<GenericApplicationContext> initializer, String... own) {
        List<String> settings = new ArrayList<>(common);
        settings.addAll(SLOW_ELECTIONS);
        settings.add("--assent.cluster.connect-timeout=30s");
        settings.addAll(List.of(own));
        settings.add("--server.port=" + ports.get(number - 1));
        settings.add("--assent.node.id=n" + number);
        settings.add("--assent.node.data-dir=" + dataOf(number));
        for (int i = 0; i < 3; i++) {
            String node = "--assent.cluster.nodes[" + i + "].";
            settings.add(node + "id=n" + (i + 1));
            settings.add(node + "url=http://127.0.0.1:" + ports.get(i));
            settings.add(node + "raft=127.0.0.1:" + ports.get(i + 3));
        }
        ApplicationContextInitializer<GenericApplicationContext> register = context -> {
            context.getBeanFactory().addBeanPostProcessor(new ForwardingTimeoutExtender());
            running.put(number, context);
        };
        try {
            new SpringApplicationBuilder(CoordinatorApplication.class)
                    .initializers(register, initializer)
                    .run(settings.toArray(String[]::new));
        } catch (RuntimeException e) {
            running.remove(number);
            throw e;
        }
    }

    void stop(int number) {
        context(number).close();
        running.remove(number);
    }

    Path dataOf(int number) {
        return directory.resolve("n" + number);
    }

    Api api(int number) {
        return new Api(port(number));
    }

    int port(int number) {
        return ports.get(number - 1);
    }

    /** Returns the application context of a running node. */
    ConfigurableApplicationContext context(int number) {
        ConfigurableApplicationContext context = running.get(number);
        if (context == null) {
            throw new NoSuchElementException("n" + number + " does not run");
        }
        return context;
    }

    /** Returns the application contexts of all running nodes. */
    List<ConfigurableApplicationContext> contexts() {
        return List.copyOf(running.values());
    }

    /** Stops all nodes at once. A node that stops alone can wait ten seconds for the leader's connections to close. */
    @Override
    public void close() {
        running.values().stream()
                .map(node -> CompletableFuture.runAsync(node::close, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        running.clear();
    }
}
