package io.assent.demo;

import io.assent.demo.cluster.CheckoutCluster;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.DemoException;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.PolyglotCluster;
import io.assent.demo.cluster.TripCluster;
import io.assent.launcher.ClassCache;
import io.assent.launcher.LauncherException;
import io.assent.protocol.Protocol;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingInitializationContext;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Entry point of the demo, started by the {@code ./demo} script. With {@code --exit} it exits with status 0 if every
 * check passed and 1 otherwise. Without it, the servers keep running until Ctrl-C.
 */
public final class Demo {

    private Demo() {}

    /**
     * Runs the demo.
     *
     * @param arguments {@code --coordinator-jar=}, {@code --bank-jar=}, {@code --dir=} (an empty or new directory),
     *     {@code --cache=} (the directory of the {@link ClassCache}),
     *     {@code --protocol=} (two-phase, three-phase or paxos-commit), {@code --database=} (h2, postgres, mariadb, or two
     *     joined by +) with {@code --database-program=}, and {@code --exit}. With {@code --checkout-jar=}, the demo
     *     runs the checkout scenario. With {@code --resolver-jar=} and {@code --clients=} (the directory of the client
     *     libraries), it runs the polyglot scenario. With {@code --trips-jar=}, it runs the saga scenario.
     */
    public static void main(String[] arguments) {
        quietLogs();
        // The servers must not outlive a script that was killed.
        ProcessHandle.current().parent().ifPresent(script -> {
            CompletableFuture<Void> _ = script.onExit().thenRun(() -> System.exit(1));
        });
        DemoOutput output = new DemoOutput(new PrintStream(System.out, true, StandardCharsets.UTF_8), System::nanoTime);
        boolean passed = false;
        try {
            passed = run(new SimpleCommandLinePropertySource(arguments), output);
        } catch (IOException | RuntimeException e) {
            boolean expected = e instanceof DemoException || e instanceof LauncherException;
            output.line("");
            output.line("FAILED: " + (expected ? e.getMessage() : NestedExceptionUtils.getMostSpecificCause(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        System.exit(passed ? 0 : 1);
    }

    private static boolean run(SimpleCommandLinePropertySource options, DemoOutput output)
            throws IOException, InterruptedException {
        List<String> coordinator = program(options, "coordinator-jar");
        List<String> bank = program(options, "bank-jar");
        Databases databases = Databases.parse(required(options, "database"), file(options, "database-program"));
        AtomicBoolean idleAfterSuccess = new AtomicBoolean();
        boolean passed;
        Runnable leaveRunning;
        if (options.containsProperty("checkout-jar")) {
            CheckoutCluster.Programs programs =
                    new CheckoutCluster.Programs(coordinator, bank, program(options, "checkout-jar"));
            CheckoutCluster cluster = new CheckoutCluster(programs, directory(options), databases, List.of());
            stopAtExit(cluster::close, output, idleAfterSuccess);
            CheckoutScenario scenario = new CheckoutScenario(cluster, output);
            passed = scenario.run();
            leaveRunning = scenario::leaveRunning;
        } else if (options.containsProperty("resolver-jar")) {
            PolyglotCluster.Programs programs = new PolyglotCluster.Programs(
                    coordinator, bank, program(options, "resolver-jar"), Path.of(required(options, "clients")));
            PolyglotCluster cluster = new PolyglotCluster(programs, directory(options), databases);
            stopAtExit(cluster::close, output, idleAfterSuccess);
            PolyglotScenario scenario = new PolyglotScenario(cluster, protocol(required(options, "protocol")), output);
            passed = scenario.run();
            leaveRunning = scenario::leaveRunning;
        } else if (options.containsProperty("trips-jar")) {
            TripCluster cluster =
                    new TripCluster(coordinator, program(options, "trips-jar"), directory(options), databases);
            stopAtExit(cluster::close, output, idleAfterSuccess);
            SagaScenario scenario = new SagaScenario(cluster, output);
            passed = scenario.run();
            leaveRunning = scenario::leaveRunning;
        } else {
            LocalCluster cluster = new LocalCluster(coordinator, withShortTimeout(bank), directory(options), databases);
            stopAtExit(cluster::close, output, idleAfterSuccess);
            DemoScenario scenario = new DemoScenario(cluster, protocol(required(options, "protocol")), output);
            passed = scenario.run();
            leaveRunning = scenario::leaveRunning;
        }
        if (!options.containsProperty("exit")) {
            leaveRunning.run();
            idleAfterSuccess.set(passed);
            new CountDownLatch(1).await();
        } else if (passed) {
            output.nextSteps();
        }
        return passed;
    }

    /** The transfers that a killed bank has begun stay open until their timeout, and the audit waits for them. */
    private static List<String> withShortTimeout(List<String> bank) {
        return Stream.concat(Stream.of("-Dassent.initiator.timeout=8s"), bank.stream())
                .toList();
    }

    /** Ctrl-C is the only way to end a demo that keeps running, so it is not a failure then. */
    private static void stopAtExit(Runnable stopServers, DemoOutput output, AtomicBoolean idleAfterSuccess) {
        Runnable shutDown = () -> {
            output.mute();
            stopServers.run();
            if (idleAfterSuccess.get()) {
                Runtime.getRuntime().halt(0);
            }
        };
        Runtime.getRuntime().addShutdownHook(new Thread(shutDown, "stop-servers"));
    }

    private static void quietLogs() {
        LoggingSystem logs = LoggingSystem.get(Demo.class.getClassLoader());
        logs.beforeInitialize();
        logs.initialize(new LoggingInitializationContext(new StandardEnvironment()), null, null);
        logs.setLogLevel("ROOT", LogLevel.ERROR);
    }

    /** Parses the {@code --protocol} option. */
    static Protocol protocol(String name) {
        return switch (name) {
            case "two-phase" -> Protocol.TWO_PHASE;
            case "three-phase" -> Protocol.THREE_PHASE;
            case "paxos-commit" -> Protocol.PAXOS_COMMIT;
            default ->
                throw new DemoException(
                        "--protocol: " + name + " is not supported. Use two-phase, three-phase or paxos-commit.");
        };
    }

    /** A server runs from the cache, so that a build in the meantime does not replace its jar. */
    private static List<String> program(SimpleCommandLinePropertySource options, String name) throws IOException {
        Path jar = file(options, name);
        return new ClassCache(Path.of(required(options, "cache")))
                .open(jar)
                .application()
                .program();
    }

    private static Path file(SimpleCommandLinePropertySource options, String name) {
        Path file = Path.of(required(options, name)).toAbsolutePath();
        if (!Files.isRegularFile(file)) {
            throw new DemoException("--" + name + ": " + file + " does not exist. Start the demo with ./demo.");
        }
        return file;
    }

    private static Path directory(SimpleCommandLinePropertySource options) {
        Path directory = Path.of(required(options, "dir")).toAbsolutePath();
        try {
            return Files.createDirectories(directory);
        } catch (IOException e) {
            throw new DemoException("--dir: failed to create " + directory + ": " + e, e);
        }
    }

    private static String required(SimpleCommandLinePropertySource options, String name) {
        String value = options.getProperty(name);
        if (value == null || value.isBlank()) {
            throw new DemoException("--" + name + "= is missing. Start the demo with ./demo.");
        }
        return value;
    }
}
