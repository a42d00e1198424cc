package io.assent.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the memory use of a process. */
public final class Footprint {

    private static final long KIB = 1024;

    private Footprint() {}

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
            throw new IllegalStateException("The status file in /proc has no field " + name);
        }
        return Long.parseLong(line.group(1));
    }
}
