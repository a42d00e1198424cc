package io.assent.benchmarks.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes how to start the coordinators.
 *
 * @param jar the executable coordinator
 * @param nodes the number of nodes
 * @param jvm the JVM options
 * @param arguments additional arguments for each node
 */
public record ClusterSettings(Path jar, int nodes, List<String> jvm, List<String> arguments, Pinning pinning) {
    public ClusterSettings {
        jvm = List.copyOf(jvm);
        arguments = List.copyOf(arguments);
    }

    /** Returns a copy that starts another build of the coordinator. */
    public ClusterSettings withJar(Path other) {
        return new ClusterSettings(other, nodes, jvm, arguments, pinning);
    }

    /** Returns a copy with one more argument. */
    public ClusterSettings and(String argument) {
        List<String> all = new ArrayList<>(arguments);
        all.add(argument);
        return new ClusterSettings(jar, nodes, jvm, all, pinning);
    }
}
