package io.assent.launcher;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Kills the child processes of a JVM when that JVM exits, even by {@code kill -9}, which skips shutdown hooks.
 *
 * <p>The watchdog is a small process of its own that reads process IDs from a pipe. The operating system closes the pipe
 * when the writing JVM exits. The watchdog then kills every registered process that is still alive, with its descendants.
 */
public final class Watchdog {

    private static @Nullable Writer pipe;

    private Watchdog() {}

    /** Starts a process that will not outlive this JVM. */
    public static Process start(ProcessBuilder builder) throws IOException {
        Writer registrations = pipe();
        Process process = builder.start();
        try {
            registrations.write(process.pid() + "\n");
            registrations.flush();
        } catch (IOException e) {
            process.destroyForcibly();
            throw new IOException("The watchdog process has exited, so no further process can be started safely", e);
        }
        return process;
    }

    private static synchronized Writer pipe() throws IOException {
        if (pipe == null) {
            List<String> command = new ArrayList<>();
            if (Command.isInstalled("setsid")) {
                // In a session of its own, the watchdog survives a SIGKILL that is sent to the whole process group.
                command.add("setsid");
            }
            command.addAll(Jvm.command(List.of("-Xmx16m", "-cp", classPath(), Watchdog.class.getName()), List.of()));
            pipe = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .outputWriter(StandardCharsets.US_ASCII);
        }
        return pipe;
    }

    private static String classPath() throws IOException {
        try {
            return Path.of(Watchdog.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString();
        } catch (URISyntaxException e) {
            throw new IOException("Unable to locate the watchdog's class file", e);
        }
    }

    /** Entry point of the watchdog process. */
    public static void main(String[] arguments) throws IOException {
        CompletableFuture<Boolean> finished = new CompletableFuture<>();
        // Without setsid, Ctrl-C reaches this process too. It must outlast its parent all the same.
        Runtime.getRuntime().addShutdownHook(new Thread(finished::join));
        List<ProcessHandle> watched = new ArrayList<>();
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII))) {
            for (String pid = input.readLine(); pid != null; pid = input.readLine()) {
                watched.removeIf(process -> !process.isAlive());
                // A handle includes the start time, so a reused process ID is never killed.
                ProcessHandle.of(Long.parseLong(pid)).ifPresent(watched::add);
            }
        } finally {
            watched.stream().filter(ProcessHandle::isAlive).forEach(Watchdog::killTree);
            finished.complete(true);
        }
    }

    /** Sends SIGKILL to a process and its descendants, and returns the descendants. */
    static List<ProcessHandle> killTree(ProcessHandle process) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
        return descendants;
    }
}
