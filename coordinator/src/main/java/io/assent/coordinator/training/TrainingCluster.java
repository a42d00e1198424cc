package io.assent.coordinator.training;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;

/** The nodes of a training run, which run in this JVM on free loopback ports and with temporary data. */
public final class TrainingCluster implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final int NODES = 3;

    private static final List<String> PROPERTIES = List.of(
            "--server.address=" + HOST,
            // A build machine may be slow, and short of memory and disk space.
            "--assent.raft.election.timeout-min=3s",
            "--assent.raft.election.timeout-max=4s",
            "--assent.capacity.check-heap=false",
            "--assent.raft.space.low=1MB",
            "--assent.raft.space.ballast=0");

    private final List<Integer> ports = freePorts(2 * NODES);
    private final Path directory = Files.createTempDirectory(Path.of("").toAbsolutePath(), "training");
    private final List<ConfigurableApplicationContext> running = new ArrayList<>();

    public TrainingCluster() throws IOException {}

    private static List<Integer> freePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    /** Returns the base URLs of the nodes n1, n2 and n3. */
    public List<URI> urls() {
        return IntStream.range(0, NODES)
                .mapToObj(node -> URI.create("http://" + HOST + ":" + ports.get(node)))
                .toList();
    }

    /** Starts the nodes, without waiting until they are ready. */
    public void start(Function<String[], ConfigurableApplicationContext> launcher) {
        for (int node = 0; node < NODES; node++) {
            List<String> arguments = new ArrayList<>(PROPERTIES);
            arguments.add("--server.port=" + ports.get(node));
            arguments.add("--server.tomcat.basedir=" + directory.resolve("tomcat-" + id(node)));
            arguments.add("--assent.node.id=" + id(node));
            arguments.add("--assent.node.data-dir=" + directory.resolve(id(node)));
            for (int listed = 0; listed < NODES; listed++) {
                String prefix = "--assent.cluster.nodes[" + listed + "].";
                arguments.add(prefix + "id=" + id(listed));
                arguments.add(prefix + "url=" + urls().get(listed));
                arguments.add(prefix + "raft=" + HOST + ":" + ports.get(NODES + listed));
            }
            running.add(launcher.apply(arguments.toArray(String[]::new)));
        }
    }

    private static String id(int node) {
        return "n" + (node + 1);
    }

    /** Stops all nodes at once, because a node that stops alone waits for the connections of the others to close. */
    @Override
    public void close() throws IOException {
        running.stream()
                .map(node -> CompletableFuture.runAsync(node::close, Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
        FileSystemUtils.deleteRecursively(directory);
    }
}
