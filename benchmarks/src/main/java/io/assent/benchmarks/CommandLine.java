package io.assent.benchmarks;

import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.BankStage;
import io.assent.benchmarks.stage.ClosedStage;
import io.assent.benchmarks.stage.KillStage;
import io.assent.benchmarks.stage.LatencyStage;
import io.assent.benchmarks.stage.MemoryStage;
import io.assent.benchmarks.stage.ProfileStage;
import io.assent.benchmarks.stage.ProtocolStage;
import io.assent.benchmarks.stage.RateStage;
import io.assent.benchmarks.stage.Settings;
import io.assent.benchmarks.stage.SoakStage;
import io.assent.benchmarks.stage.Stage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/**
 * The parsed command line.
 *
 * @param stageNames the names of the stages to run; if empty, all stages except those that must be named explicitly
 */
record CommandLine(Settings settings, List<String> stageNames) {

    /** The stage that scales the load tenfold. It starts its own coordinators. */
    static final String GROWTH = "growth";

    /** The stage that runs transfers on real databases. It starts its own coordinators. */
    static final String DATABASES = "databases";

    /** The stage that compares Assent with Narayana. It starts its own coordinators. */
    static final String PEERS = "peers";

    /** The stage that measures a full store. It starts its own coordinators. */
    static final String RETENTION = "retention";

    /** The stage that adds and removes nodes and groups under load. It starts its own coordinators. */
    static final String SCALING = "scaling";

    /** The name of the stage that compares protocols. */
    private static final String PROTOCOLS = "protocols";

    /** Stages that run only when they are named. */
    private static final List<String> ONLY_WHEN_NAMED =
            List.of(PROTOCOLS, GROWTH, DATABASES, PEERS, RETENTION, SCALING);

    private static final String PREFIX = "load";

    /** The defaults that --quick applies. Explicit options override them. */
    private static final Map<String, String> QUICK = Map.ofEntries(
            Map.entry("warm-up", "4s"),
            Map.entry("ramp", "1s"),
            Map.entry("window", "3s"),
            Map.entry("callers", "1,64"),
            Map.entry("rounds", "1"),
            Map.entry("rates", "80"),
            Map.entry("kills", "1"),
            Map.entry("steady", "3s"),
            Map.entry("soak", "8s"),
            Map.entry("open", "2000"),
            Map.entry("finished", "50000"),
            Map.entry("keys", "1000000"),
            Map.entry("in-doubt", "10000"));

    /** The defaults of the scaling stage. The optimizing compilers of four new JVMs would saturate a small machine. */
    private static final Map<String, String> SCALING_DEFAULTS =
            Map.of("jvm", "-Xms256m,-Xmx512m,-XX:TieredStopAtLevel=1", "warm-up", "10s", "window", "8s");

    CommandLine {
        stageNames = List.copyOf(stageNames);
    }

    /** Returns the stages in execution order, with the most disruptive ones last. */
    private static SequencedMap<String, Stage> allStages() {
        SequencedMap<String, Stage> stages = new LinkedHashMap<>();
        stages.put("soak", new SoakStage());
        stages.put("closed", new ClosedStage());
        stages.put("latency", new LatencyStage());
        stages.put("memory", new MemoryStage());
        stages.put("rates", new RateStage());
        stages.put("profile", new ProfileStage());
        stages.put(PROTOCOLS, new ProtocolStage());
        stages.put("banks", new BankStage());
        stages.put("kill", new KillStage());
        return stages;
    }

    /**
     * Parses the arguments.
     *
     * @throws IllegalArgumentException with a message for the user, if an argument is invalid
     */
    static CommandLine parse(String... arguments) {
        ApplicationArguments line = new DefaultApplicationArguments(arguments);
        List<String> stageNames = line.getNonOptionArgs();
        List<String> known = new ArrayList<>(allStages().keySet());
        known.add(GROWTH);
        known.add(DATABASES);
        known.add(PEERS);
        known.add(RETENTION);
        known.add(SCALING);
        for (String stageName : stageNames) {
            if (!known.contains(stageName)) {
                throw new IllegalArgumentException(
                        "Unknown stage \"" + stageName + "\". Valid stages: " + String.join(", ", known)
                                + ". By default, all run except " + String.join(", ", ONLY_WHEN_NAMED) + ".");
            }
        }
        return new CommandLine(settings(line), stageNames);
    }

    private static Settings settings(ApplicationArguments line) {
        Map<String, String> options = new TreeMap<>();
        if (line.containsOption("quick")) {
            QUICK.forEach((name, value) -> options.put(PREFIX + "." + name, value));
        }
        if (line.getNonOptionArgs().equals(List.of(DATABASES))) {
            options.put(PREFIX + ".nodes", "1");
        }
        if (line.getNonOptionArgs().equals(List.of(SCALING))) {
            SCALING_DEFAULTS.forEach((name, value) -> options.putIfAbsent(PREFIX + "." + name, value));
        }
        for (String name : line.getOptionNames()) {
            String value = String.join(",", Objects.requireNonNullElse(line.getOptionValues(name), List.of()));
            options.put(PREFIX + "." + name, value.isEmpty() ? "true" : value);
        }
        try {
            return new Binder(new MapConfigurationPropertySource(options))
                    .bindOrCreate(
                            PREFIX, Bindable.of(Settings.class), new NoUnboundElementsBindHandler(BindHandler.DEFAULT));
        } catch (BindException e) {
            throw new IllegalArgumentException(reason(e), e);
        }
    }

    private static String reason(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return "Invalid options: " + cause.getMessage();
    }

    boolean wants(String stage) {
        return stageNames.isEmpty() ? !ONLY_WHEN_NAMED.contains(stage) : stageNames.contains(stage);
    }

    /** Returns the markers of the document section that these results belong in. */
    Report.Marks marks() {
        if (stageNames.equals(List.of(GROWTH))) {
            return Report.Marks.GROWTH;
        }
        if (stageNames.equals(List.of(DATABASES))) {
            return Report.Marks.DATABASES;
        }
        if (stageNames.equals(List.of(RETENTION))) {
            return Report.Marks.RETENTION;
        }
        if (stageNames.equals(List.of(SCALING))) {
            return Report.Marks.SCALING;
        }
        if (stageNames.equals(List.of(PEERS))) {
            return Report.Marks.PEERS;
        }
        return stageNames.equals(List.of(PROTOCOLS)) ? Report.Marks.PROTOCOLS : Report.Marks.FIGURES;
    }

    /** Returns the selected stages that use the shared cluster, in execution order. */
    List<Stage> stages() {
        return allStages().entrySet().stream()
                .filter(entry -> wants(entry.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }
}
