package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import io.assent.system.BankRequests.Account;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * The coordinator and the bank of this build, prepared for starting them many times.
 *
 * <p>On first use, both jars are extracted and run through a transfer under each protocol. The JVM stores the classes
 * that this training run loads in a cache, which every later start maps: an AOT cache from Java 25 on, and a CDS archive
 * before.
 */
public final class TestJars {

    public static final Path COORDINATOR = module("coordinator", "assent-coordinator.jar");
    public static final Path COORDINATOR_CRASH_POINTS = module("coordinator", "assent-coordinator-crash-points.jar");
    public static final Path BANK = module("sample-bank", "assent-bank.jar");
    public static final Path BANK_CRASH_POINTS = module("sample-bank", "assent-bank-crash-points.jar");
    public static final Path RESOLVER = module("resolver", "assent-resolver.jar");
    public static final Path TOOL = module("cli", "assent.jar");
    public static final Path CHECKOUT = module("samples/checkout", "assent-checkout.jar");

    private static final Path DIRECTORY = Path.of("target", "test-jars").toAbsolutePath();
    private static final Path LOCK = Path.of("target", "test-jars.lock");
    private static final boolean AOT = Runtime.version().feature() >= 25;
    private static final SingletonSupplier<Trained> TRAINED = SingletonSupplier.of(TestJars::load);

    private record Trained(ExtractedJar coordinator, ExtractedJar bank) {}

    private TestJars() {}

    private static Path module(String module, String jar) {
        return Repository.path(module, "target", jar);
    }

    public static ExtractedJar coordinator() {
        return TRAINED.obtain().coordinator();
    }

    public static ExtractedJar bank() {
        return TRAINED.obtain().bank();
    }

    /** The test JVMs share the result. The first one to get the lock does the work. */
    private static Trained load() {
        try (FileChannel lock = FileChannel.open(LOCK, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            Path marker = DIRECTORY.resolve("built-from");
            String inputs = Files.getLastModifiedTime(COORDINATOR) + " " + Files.getLastModifiedTime(BANK) + " "
                    + Runtime.version();
            if (!Files.exists(marker) || !Files.readString(marker).equals(inputs)) {
                FileSystemUtils.deleteRecursively(DIRECTORY);
                train();
                Files.writeString(marker, inputs);
            }
            return new Trained(withCache(COORDINATOR), withCache(BANK));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void train() {
        try (ServerGroup servers = new ServerGroup(DIRECTORY)) {
            Server coordinator = servers.startCoordinator(trainingProgram(COORDINATOR));
            Server bank = servers.startBank("bank", trainingProgram(BANK), coordinator);
            servers.awaitReady();
            ClusterClient client = new ClusterClient(Timeouts.CONDITION);
            Account payer = new Account(bank, "payer");
            Account payee = new Account(bank, "payee");
            List.of(payer, payee).forEach(account -> client.openAccount(bank, account.id(), BigDecimal.TEN));
            for (Protocol protocol : Protocol.values()) {
                BankRequests.transfer(payer, payee, "1", protocol);
            }
            // Each JVM writes its cache as it exits.
            List.of(bank, coordinator).forEach(Server::requestStop);
            awaitCache(bank, BANK);
            awaitCache(coordinator, COORDINATOR);
        }
    }

    private static void awaitCache(Server trainingRun, Path executable) {
        assertThat(trainingRun.awaitExit(ClusterClient.STARTUP_TIMEOUT))
                .as(trainingRun::logTail)
                .isTrue();
        assertThat(cacheOf(executable)).as(trainingRun::logTail).exists();
    }

    private static Path directoryOf(Path executable) {
        return DIRECTORY.resolve(executable.getFileName() + ".extracted");
    }

    private static Path cacheOf(Path executable) {
        return directoryOf(executable).resolve("classes.cache");
    }

    private static List<String> trainingProgram(Path executable) {
        String option = (AOT ? "-XX:AOTCacheOutput=" : "-XX:ArchiveClassesAtExit=") + cacheOf(executable);
        Path jar = ExtractedJar.extract(executable, directoryOf(executable)).jar();
        return new ExtractedJar(jar, List.of(Jvm.VERIFY_CLASSES)).program(withoutMachineCode(option));
    }

    private static ExtractedJar withCache(Path executable) {
        String option = (AOT ? "-XX:AOTCache=" : "-XX:SharedArchiveFile=") + cacheOf(executable);
        return new ExtractedJar(
                directoryOf(executable).resolve(executable.getFileName()), List.of(withoutMachineCode(option)));
    }

    /** Adds the options that make a cache independent of the processor, if the JVM has them, as deploy/unpack does. */
    private static String[] withoutMachineCode(String cacheOption) {
        String unlock = "-XX:+UnlockDiagnosticVMOptions";
        String noAdapters = "-XX:-AOTAdapterCaching";
        boolean accepted = Command.of(Jvm.tool("java"), unlock, noAdapters, "-version")
                .run()
                .succeeded();
        return accepted ? new String[] {unlock, noAdapters, cacheOption} : new String[] {cacheOption};
    }
}
