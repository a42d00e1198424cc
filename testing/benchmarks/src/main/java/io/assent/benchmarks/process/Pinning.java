package io.assent.benchmarks.process;

import io.assent.launcher.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Pins processes to cores with {@code taskset}. The generator and the no-op participants use the last core.
 * Coordinators use all cores, or all but the last. Nothing is pinned without {@code taskset} or on a single core.
 */
public final class Pinning {

    private static final String ALLOWED = "Cpus_allowed_list:";

    private final List<Integer> cores;
    private final boolean works;

    private Pinning(List<Integer> cores, boolean works) {
        this.cores = List.copyOf(cores);
        this.works = works;
    }

    /** Detects the available cores and, if pinning is requested, whether it is supported. */
    public static Pinning detect(boolean wanted) {
        List<Integer> cores = allowedCores();
        boolean works = wanted
                && cores.size() > 1
                && Command.of("taskset", "-p", Long.toString(own()))
                        .outputIfSuccessful()
                        .isPresent();
        return new Pinning(cores, works);
    }

    private static List<Integer> allowedCores() {
        try (var lines = Files.lines(Path.of("/proc/self/status"))) {
            return lines.filter(line -> line.startsWith(ALLOWED))
                    .findFirst()
                    .map(line -> parseList(line.substring(ALLOWED.length()).trim()))
                    .orElse(List.of());
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Parses a CPU list such as {@code 0-2,5}. */
    static List<Integer> parseList(String text) {
        List<Integer> numbers = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            String[] ends = part.split("-", -1);
            for (int n = Integer.parseInt(ends[0]); n <= Integer.parseInt(ends[ends.length - 1]); n++) {
                numbers.add(n);
            }
        }
        return numbers;
    }

    private static long own() {
        return ProcessHandle.current().pid();
    }

    /** Whether processes can be pinned. */
    public boolean works() {
        return works;
    }

    /** All cores that this process may use. */
    public String all() {
        return join(cores);
    }

    /** The core of the generator. */
    public String generator() {
        return join(cores.subList(cores.size() - 1, cores.size()));
    }

    /** All cores but the generator's. */
    public String others() {
        return join(cores.subList(0, cores.size() - 1));
    }

    private static String join(List<Integer> some) {
        return String.join(",", some.stream().map(String::valueOf).toList());
    }

    /** Wraps a command so that it starts pinned to the given cores. */
    public List<String> on(String someCores, List<String> command) {
        List<String> all = new ArrayList<>(works ? List.of("taskset", "-c", someCores) : List.of());
        all.addAll(command);
        return all;
    }

    /** Pins a running process and all its threads. */
    public void move(long pid, String someCores) {
        if (works) {
            Command.of("taskset", "-a", "-c", "-p", someCores, Long.toString(pid))
                    .output();
        }
    }

    /** Pins this process to the generator's core. */
    public void moveGenerator() {
        move(own(), works ? generator() : "");
    }
}
