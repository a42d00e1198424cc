package io.assent.benchmarks;

import io.assent.benchmarks.stage.Operation;
import io.assent.benchmarks.stage.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.NestedExceptionUtils;

/**
 * The parsed command line.
 *
 * @param stages the stages to run in order, each with its settings
 * @param options the options as they were typed
 */
record CommandLine(SequencedMap<Stage, Settings> stages, List<String> options) {

    private static final String PREFIX = "load";

    /** The defaults that --quick applies. Explicit options override them. */
    private static final Map<String, String> QUICK = Map.of(
            "warm-up", "4s",
            "ramp", "1s",
            "window", "3s",
            "rounds", "1",
            "steady", "3s",
            "keys", "1000000");

    /**
     * The defaults for comparing the transfers of two builds. Each round starts new JVMs, which leaves no time for the
     * optimizing compiler. Without that compiler, a JVM reserves too little memory for compiled code. Compiling
     * early and touching the heap at startup let the cost of a transfer settle within the warm-up. Bytecode
     * verification would only prolong each start.
     */
    private static final Map<String, String> BUILD_COMPARISON = Map.of(
            "jar", "coordinator/target/assent-coordinator.jar",
            "jvm",
                    "-Xms256m,-Xmx512m,-XX:+AlwaysPreTouch,-XX:TieredStopAtLevel=1,-XX:ReservedCodeCacheSize=240m,"
                            + "-XX:-UseCodeCacheFlushing,-XX:CompileThresholdScaling=0.25,"
                            + "-XX:+UnlockDiagnosticVMOptions,-XX:-BytecodeVerificationRemote",
            "operations", "transfers",
            "callers", "16",
            "warm-up", "12s",
            "window", "12s",
            "rounds", "8");

    /**
     * Parses the arguments.
     *
     * @throws IllegalArgumentException with a message for the user, if an argument is invalid
     */
    static CommandLine parse(String... arguments) {
        ApplicationArguments line = new DefaultApplicationArguments(arguments);
        List<Stage> named = line.getNonOptionArgs().stream().map(Stage::named).toList();
        SequencedMap<Stage, Settings> stages = new LinkedHashMap<>();
        for (Stage stage : named.isEmpty() ? Stage.DEFAULT : named) {
            stages.put(stage, settings(stage, line));
        }
        return new CommandLine(
                stages,
                Stream.of(arguments).filter(word -> word.startsWith("--")).toList());
    }

    private static Settings settings(Stage stage, ApplicationArguments line) {
        Map<String, String> options = new TreeMap<>(stage.defaults());
        if (stage.makesTransfers() && (line.containsOption("baseline") || line.containsOption("planted-cost"))) {
            options.putAll(BUILD_COMPARISON);
        }
        if (line.containsOption("quick")) {
            options.putAll(QUICK);
        }
        for (String name : line.getOptionNames()) {
            String value = String.join(",", Objects.requireNonNullElse(line.getOptionValues(name), List.of()));
            options.put(name, value.isEmpty() ? "true" : value);
        }
        MapConfigurationPropertySource source = new MapConfigurationPropertySource();
        options.forEach((name, value) -> source.put(PREFIX + "." + name, value));
        try {
            Settings settings = new Binder(source)
                    .bindOrCreate(
                            PREFIX, Bindable.of(Settings.class), new NoUnboundElementsBindHandler(BindHandler.DEFAULT));
            if (stage == Stage.FAILOVER && settings.nodes() < 3) {
                throw new IllegalArgumentException("The failover stage needs --nodes=3 or more.");
            }
            if (!stage.makesTransfers() && settings.operations().contains(Operation.ORDERS)) {
                throw new IllegalArgumentException("Only the stages transfers and production measure orders.");
            }
            if (!stage.makesTransfers() && settings.baseline().size() > 1) {
                throw new IllegalArgumentException("The stage " + stage.word() + " takes only one --baseline.");
            }
            return settings;
        } catch (BindException e) {
            throw new IllegalArgumentException(
                    "Invalid options: "
                            + NestedExceptionUtils.getMostSpecificCause(e).getMessage(),
                    e);
        }
    }

    /** Returns settings from which to read the options that all stages have in common, such as the output files. */
    Settings common() {
        return stages.firstEntry().getValue();
    }

    /** Returns the command that repeats the measurement of one stage. */
    String command(Stage stage) {
        return Stream.concat(
                        Stream.of("testing/benchmarks/run", stage.word()),
                        options.stream().filter(word -> !word.startsWith("--write=") && !word.startsWith("--figures=")))
                .collect(Collectors.joining(" "));
    }
}
