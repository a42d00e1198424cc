package io.assent.benchmarks;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A benchmark that can be named on the command line. Each starts its own processes. */
enum Stage {
    PEERS,
    TRANSFERS,
    PRODUCTION,
    OVERLOAD,
    FAILOVER,
    STARTUP,
    PAUSES,
    TRIPS,
    CLIENTS,
    CONTENTION,
    STATEMENTS,
    SCALING,
    RESHARDING;

    /** The stages that run if the command line names none. */
    static final List<Stage> DEFAULT = List.of(TRANSFERS, PEERS, OVERLOAD, FAILOVER, STARTUP);

    /**
     * Returns the stage with the given name.
     *
     * @throws IllegalArgumentException with a message for the user, if there is none
     */
    static Stage named(String name) {
        return Stream.of(values())
                .filter(stage -> stage.word().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("Unknown stage \"" + name + "\". Valid stages: "
                        + Stream.of(values()).map(Stage::word).collect(Collectors.joining(", ")) + "."));
    }

    /** Returns the name on the command line, which is also the name of the markers in a document. */
    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    boolean makesTransfers() {
        return this == TRANSFERS || this == PRODUCTION;
    }

    /** Returns the options whose defaults differ from those of the other stages. */
    Map<String, String> defaults() {
        return switch (this) {
            // Code that runs once per batch takes minutes to reach the optimizing compiler.
            case PEERS -> Map.of("warm-up", "100s", "ramp", "1s", "window", "4s");
            case TRIPS ->
                Map.of(
                        "nodes",
                        "1",
                        "jvm",
                        "-XX:TieredStopAtLevel=1",
                        "warm-up",
                        "30s",
                        "ramp",
                        "1s",
                        "window",
                        "4s",
                        "rounds",
                        "7");
            // The JIT compilers of two banks and a coordinator compete with the load.
            case TRANSFERS ->
                Map.of(
                        "nodes",
                        "1",
                        "operations",
                        "transfers,orders",
                        "callers",
                        "1,16",
                        "warm-up",
                        "260s",
                        "ramp",
                        "1s",
                        "window",
                        "3s",
                        "rounds",
                        "5");
            case PRODUCTION ->
                Map.of("callers", "1,16", "warm-up", "350s", "ramp", "1s", "window", "3s", "rounds", "5");
            case PAUSES -> Map.of("warm-up", "240s", "window", "2s", "rounds", "50");
            case CLIENTS -> Map.of("nodes", "1", "warm-up", "60s", "ramp", "1s", "window", "6s");
            case CONTENTION -> Map.of("nodes", "1", "jvm", "-XX:TieredStopAtLevel=1", "window", "30s");
            case STATEMENTS -> Map.of("nodes", "1", "warm-up", "10s", "window", "5s");
            case OVERLOAD -> Map.of("warm-up", "300s", "ramp", "2s", "window", "6s", "rounds", "5");
            case FAILOVER -> Map.of("warm-up", "20s", "rounds", "5");
            // The optimizing compilers of four new JVMs would saturate a small machine.
            case SCALING ->
                Map.of("jvm", "-Xms256m,-Xmx512m,-XX:TieredStopAtLevel=1", "warm-up", "60s", "window", "8s");
            case RESHARDING -> Map.of("jvm", "-Xms256m,-Xmx512m");
            case STARTUP -> Map.of();
        };
    }
}
