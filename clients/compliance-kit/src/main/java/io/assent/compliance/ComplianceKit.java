package io.assent.compliance;

import io.assent.launcher.Directories;
import io.assent.launcher.Jvm;
import io.assent.launcher.LauncherException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The command line of the compliance kit. */
@CommandLine.Command(
        name = "assent-compliance",
        sortOptions = false,
        sortSynopsis = false,
        description = "Tests a participant against a real coordinator. See docs/developing/other-languages.md.")
public final class ComplianceKit implements Callable<Integer> {

    private static final int FAILED = 1;
    private static final int NOT_RUN = 2;
    private static final Duration MAX_TIMEOUT = Duration.ofMinutes(5);

    @Option(
            names = "--service",
            required = true,
            paramLabel = "COMMAND",
            description = "Shell command that starts the counter service.")
    private String serviceCommand = "";

    @Option(
            names = "--resolver",
            paramLabel = "COMMAND",
            description = "Shell command that starts the service's resolver.")
    private @Nullable String resolverCommand;

    @Option(
            names = "--only",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "SCENARIO",
            description = "Scenarios to run. Default: all.")
    private List<Scenario> only = new ArrayList<>();

    @Option(
            names = "--skip",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "SCENARIO",
            description = "Scenarios to omit.")
    private List<Scenario> skip = new ArrayList<>();

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            description = "Limit for each reply, recovery or lock. Default: 60s.")
    private Duration timeout = Duration.ofMinutes(1);

    @Option(
            names = "--coordinator",
            paramLabel = "JAR",
            description = "The coordinator's jar. Default: the one beside the kit or in its build.")
    private @Nullable Path coordinatorJar;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Prints this text.")
    boolean help;

    @Option(names = "--version", versionHelp = true, description = "Prints the version and the commit.")
    boolean version;

    private final PrintWriter out;

    private ComplianceKit(PrintWriter out) {
        this.out = out;
    }

    public static void main(String[] arguments) {
        // Otherwise each response of the proxy waits for a delayed TCP acknowledgement.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.exit(execute(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                arguments));
    }

    /** Runs the kit and returns its exit status. */
    static int execute(PrintWriter out, PrintWriter err, String... arguments) {
        CommandLine kit = new CommandLine(new ComplianceKit(out));
        kit.getCommandSpec()
                .version("Assent compliance kit "
                        + ComplianceKit.class.getPackage().getImplementationVersion());
        kit.getCommandSpec()
                .usageMessage()
                .footerHeading("%nScenarios:%n")
                .footer(Stream.of(Scenario.values())
                        .map(scenario -> "  " + scenario + "%n      " + scenario.rule())
                        .toArray(String[]::new));
        return kit.setOut(out)
                .setErr(err)
                .registerConverter(Scenario.class, ComplianceKit::parseScenario)
                .registerConverter(Duration.class, ComplianceKit::parseTimeout)
                .setExecutionExceptionHandler((exception, command, parsed) -> {
                    if (exception instanceof SetupException || exception instanceof LauncherException) {
                        err.println(exception.getMessage());
                    } else {
                        exception.printStackTrace(err);
                    }
                    return NOT_RUN;
                })
                .execute(arguments);
    }

    private static Scenario parseScenario(String name) {
        return Stream.of(Scenario.values())
                .filter(scenario -> scenario.toString().equalsIgnoreCase(name.replace('_', '-')))
                .findFirst()
                .orElseThrow(
                        () -> new TypeConversionException("'" + name + "' is not one of the scenarios listed below."));
    }

    private static Duration parseTimeout(String text) {
        if (text.matches("(?i)(PT)?\\d{1,4}[sm]")) {
            Duration parsed = Duration.parse(text.replaceFirst("(?i)^(PT)?", "PT"));
            if (parsed.isPositive() && parsed.compareTo(MAX_TIMEOUT) <= 0) {
                return parsed;
            }
        }
        throw new TypeConversionException("'" + text + "' is not a duration from 1s to 5m, such as 30s.");
    }

    @Override
    public Integer call() throws IOException {
        List<Scenario> scenarios = Stream.of(Scenario.values())
                .filter(scenario -> (only.isEmpty() || only.contains(scenario)) && !skip.contains(scenario))
                .toList();
        if (scenarios.isEmpty()) {
            throw new SetupException("No scenario is selected. Remove one from --skip.");
        }
        List<String> coordinator = Jvm.jar(findCoordinator());
        Path directory = Files.createTempDirectory("assent-compliance-");
        out.println("Starting the coordinator and the service. Their logs are in " + directory);
        List<Result> results;
        try (Testbed testbed = new Testbed(coordinator, directory);
                ServiceUnderTest service = new ServiceUnderTest(testbed, serviceCommand, resolverCommand, directory)) {
            results = new ScenarioRunner(service, timeout).run(scenarios, result -> out.println(result.report()));
        }
        long passed = results.stream().filter(Result::passed).count();
        out.printf(
                "%d passed, %d failed, %d not run%n",
                passed, results.size() - passed, Scenario.values().length - results.size());
        if (passed < scenarios.size()) {
            return FAILED;
        }
        Directories.delete(directory);
        return 0;
    }

    private Path findCoordinator() {
        Path kit = Path.of(URI.create(ComplianceKit.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString()));
        List<Path> candidates = coordinatorJar != null
                ? List.of(coordinatorJar)
                : List.of(
                        kit.resolveSibling("assent-coordinator.jar"),
                        kit.resolveSibling("../../../coordinator/target/assent-coordinator.jar")
                                .normalize());
        return candidates.stream()
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new SetupException("The coordinator's jar is not at " + candidates
                        + ". Build the coordinator module, or pass the jar with --coordinator."));
    }
}
