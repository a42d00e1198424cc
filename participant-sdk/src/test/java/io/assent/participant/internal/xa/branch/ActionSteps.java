package io.assent.participant.internal.xa.branch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the calls of action handlers in a file, which all instances share and which survives a kill. Also runs the
 * scripts that a test has attached to a step, such as {@code before-confirm}, for one order or transaction.
 */
final class ActionSteps {

    private static final Map<String, Runnable> SCRIPTS = new ConcurrentHashMap<>();

    private final Path file;

    ActionSteps(Path file) {
        this.file = file;
    }

    /** Runs the script whenever an instance in this process reaches the step. */
    static void always(String step, Object subject, Runnable script) {
        SCRIPTS.put(step + " " + subject, script);
    }

    /** Runs the script when the step is next reached. */
    static void once(String step, Object subject, Runnable script) {
        always(step, subject, () -> {
            if (SCRIPTS.remove(step + " " + subject) != null) {
                script.run();
            }
        });
    }

    /** Makes the step throw until {@link #repair} is called. */
    static void fail(String step, Object subject) {
        always(step, subject, () -> {
            throw new IllegalStateException("The provider is unavailable");
        });
    }

    static void repair(String step, Object subject) {
        SCRIPTS.remove(step + " " + subject);
    }

    static void reach(String step, Object subject) {
        SCRIPTS.getOrDefault(step + " " + subject, () -> {}).run();
    }

    /** Blocks every thread that reaches the step, until the process is killed. */
    void stopAt(String step, String subject) {
        always(step, subject, () -> {
            record("stopped " + subject, "here");
            new CompletableFuture<>().join();
        });
    }

    boolean hasStopped(Object subject) {
        return !callsOf("stopped " + subject).isEmpty();
    }

    /** Performs a handler's method. The call counts only if it gets past the script before it. */
    void call(String method, String order) {
        reach("before-" + method, order);
        record(order, method);
        reach("after-" + method, order);
    }

    private void record(String subject, String event) {
        try {
            Files.writeString(file, subject + " " + event + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the methods that were called for the order, in the order of the calls. */
    List<String> callsOf(Object order) {
        String prefix = order + " ";
        try {
            return (Files.exists(file) ? Files.readAllLines(file) : List.<String>of())
                    .stream()
                            .filter(line -> line.startsWith(prefix))
                            .map(line -> line.substring(prefix.length()))
                            .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
