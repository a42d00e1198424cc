package io.assent.test;

import java.io.IOException;
import java.net.URI;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Enumeration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Runs the coordinator's {@code EmbeddedNode} in its own class loader and temporary directory. */
final class IsolatedNode implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(IsolatedNode.class);
    private static final String NODE_CLASS = "io.assent.coordinator.EmbeddedNode";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final TemporaryDirectory directory;
    private final URLClassLoader loader;
    private final Object node;

    private IsolatedNode(TemporaryDirectory directory) throws IOException {
        this.directory = directory;
        this.loader = CoordinatorArchive.extract(directory.path());
        this.node = call(
                () -> loader.loadClass(NODE_CLASS).getConstructor(Path.class).newInstance(directory.path()));
    }

    static IsolatedNode start() {
        // DriverManager searches for drivers once per JVM, in the context class loader of its first caller.
        Enumeration<?> _ = DriverManager.getDrivers();
        Path parent = Path.of(System.getProperty("java.io.tmpdir"));
        try {
            TemporaryDirectory directory = TemporaryDirectory.create(parent);
            try {
                return new IsolatedNode(directory);
            } catch (IOException | RuntimeException e) {
                directory.close();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            throw new IllegalStateException(
                    "Failed to start the embedded coordinator in " + parent + " (java.io.tmpdir): "
                            + NestedExceptionUtils.getMostSpecificCause(e),
                    e);
        }
    }

    /**
     * Returns the base URL of the node.
     *
     * @throws IllegalStateException if the node has stopped after a fatal error
     */
    URI url() {
        return (URI) ((Supplier<?>) node).get();
    }

    /** Runs the task on a new thread, whose context class loader and daemon status the node's threads inherit. */
    private <T> T call(Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(task);
        Thread thread = Thread.ofPlatform()
                .name("assent-coordinator")
                .daemon()
                .inheritInheritableThreadLocals(false)
                .unstarted(result);
        thread.setContextClassLoader(loader);
        thread.start();
        try {
            return result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException("The embedded coordinator failed", e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException("The embedded coordinator did not start or stop within " + TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while waiting for the embedded coordinator", e);
        }
    }

    @Override
    public void close() {
        try (directory;
                loader) {
            call(() -> {
                ((AutoCloseable) node).close();
                return node;
            });
        } catch (IOException | RuntimeException e) {
            LOG.warn("Failed to stop the embedded coordinator in {}", directory.path(), e);
        }
    }
}
