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

    /** The stages of earlier releases, and what replaces each. */
    private static final Map<String, String> REMOVED = Map.ofEntries(
            Map.entry("alternatives", "\"transfers\" for Seata, or \"statements\" for the cost of the SDK"),
            Map.entry("sagas", "\"trips\""),
            Map.entry("closed", "\"peers\" for throughput, latency and CPU time"),
            Map.entry("latency", "\"peers --callers=1\""),
            Map.entry("rates", "\"peers\" for latency against throughput, or \"overload\""),
            Map.entry("micro", "\"peers\" for the CPU time of a transaction"),
            Map.entry("engine", "\"peers\" for the CPU time of a transaction"),
            Map.entry("profile", "\"peers --jvm=-XX:StartFlightRecording=filename=testing/benchmarks/target/%p.jfr\""),
            Map.entry("soak", "\"overload\" for errors under load, or \"resharding\" for memory"),
            Map.entry("memory", "\"resharding\""),
            Map.entry("growth", "\"peers\" for more callers, or \"resharding\" for a full store"),
            Map.entry("actions", "\"transfers\" for the cost of a transfer without an action"),
            Map.entry("banks", "\"transfers\""),
            Map.entry("kill", "\"failover\""),
            Map.entry("delays", "\"peers\" for two-phase commit"),
            Map.entry("protocols", "\"peers\" for two-phase commit"),
            Map.entry("retention", "\"resharding\" for a full store"),
            Map.entry("stores", "\"resharding\""));

    /**
     * Returns the stage with the given name.
     *
     * @throws IllegalArgumentException with a message for the user, if there is none
     */
    static Stage named(String name) {
        if (name.equals("databases")) {
            return TRANSFERS;
        }
        if (REMOVED.containsKey(name)) {
            throw new IllegalArgumentException(
                    "The stage \"" + name + "\" has been removed. Use " + REMOVED.get(name) + ".");
        }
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
