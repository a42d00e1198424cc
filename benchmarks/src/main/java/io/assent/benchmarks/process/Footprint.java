package io.assent.benchmarks.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The resources that a JVM holds at one moment.
 *
 * @param threads the number of operating system threads
 * @param files the number of open file descriptors, including sockets
 * @param liveBytes the live heap size after a full collection
 */
public record Footprint(long threads, long files, long liveBytes) {

    private static final long KIB = 1024;

    /**
     * Measures a process, which triggers a full garbage collection.
     *
     * @throws IllegalStateException if {@code /proc} or the process does not exist
     */
    public static Footprint of(long pid) {
        try {
            String status = Files.readString(directory(pid).resolve("status"));
            return new Footprint(field(status, "Threads"), openFiles(pid), Java.liveBytes(pid));
        } catch (IOException e) {
            throw unknown(pid, e);
        }
    }

    /**
     * Returns the number of open file descriptors of a process.
     *
     * @throws IllegalStateException if {@code /proc} or the process does not exist
     */
    public static long openFiles(long pid) {
        try (Stream<Path> handles = Files.list(directory(pid).resolve("fd"))) {
            return handles.count();
        } catch (IOException | UncheckedIOException e) {
            throw unknown(pid, e);
        }
    }

    /**
     * Returns the resident set size of a process in bytes.
     *
     * @throws IllegalStateException if {@code /proc} or the process does not exist
     */
    public static long residentBytes(long pid) {
        try {
            return KIB * field(Files.readString(directory(pid).resolve("status")), "VmRSS");
        } catch (IOException e) {
            throw unknown(pid, e);
        }
    }

    private static Path directory(long pid) {
        return Path.of("/proc", Long.toString(pid));
    }

    private static IllegalStateException unknown(long pid, Exception e) {
        return new IllegalStateException("Failed to read the state of process " + pid + " (" + directory(pid) + ")", e);
    }

    static long field(String status, String name) {
        Matcher line = Pattern.compile("(?m)^" + name + ":\\s+(\\d+)").matcher(status);
        if (!line.find()) {
            throw new IllegalStateException("The status file in /proc has no field" + name);
        }
        return Long.parseLong(line.group(1));
    }
}
