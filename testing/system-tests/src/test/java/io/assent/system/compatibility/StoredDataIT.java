package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.Sampled;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.TransactionView;
import io.assent.system.KeyedCommits;
import io.assent.system.Sample;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the current version opens the data of every earlier version. It must report the same outcomes and
 * complete the transactions and sagas that were unfinished when the servers were killed.
 *
 * <p>{@code -Dassent.stored.write=<commit>} writes a new data set with the jars of this build, or with those in the
 * directory given by {@code -Dassent.stored.jars}.
 */
@SystemTest
class StoredDataIT {

    private static final Path DATA_SETS = Path.of("src", "test", "resources", "stored");

    /** The only data set without a history database and a backup. */
    private static final String BEFORE_BACKUPS = "92eda31.zip";

    /** The oldest data set with a backup. */
    private static final String FIRST_BACKUP = "79a2395.zip";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private static List<Path> all() throws IOException {
        try (Stream<Path> files = Files.list(DATA_SETS)) {
            return files.filter(file -> file.toString().endsWith(".zip"))
                    .sorted()
                    .toList();
        }
    }

    static List<Path> stored() throws IOException {
        return Sample.of(all(), withLastRelease(BEFORE_BACKUPS));
    }

    private static List<Path> withLastRelease(String oldest) {
        return List.of(DATA_SETS.resolve(oldest), DATA_SETS.resolve(Release.LAST + ".zip"));
    }

    @Sampled
    @ParameterizedTest
    @MethodSource("stored")
    void reportsStoredOutcomesCompletesOpenTransactionsAndAcceptsNewOnes(Path file) throws IOException {
        assertOpens(file, coordinator -> {});
    }

    @Test
    @FullTierTest
    void opensTheOldestDataAfterKillsDuringItsConversion() throws IOException {
        Path data = directory.resolve("coordinator");
        Path group = data.resolve("raft/61737365-6e74-0000-0000-000000000000");

        assertOpens(DATA_SETS.resolve(BEFORE_BACKUPS), coordinator -> {
            killWhenFileAppears(coordinator, data.resolve("store/0/0"), "CURRENT");
            killWhenFileAppears(coordinator, group.resolve("snapshot.part"), "checkpoint.");
        });

        assertThat(group.resolve("sm").toFile().list()).anyMatch(name -> name.startsWith("checkpoint."));
        assertThat(data.resolve("node")).content().contains("version=4");
    }

    private static void killWhenFileAppears(Server coordinator, Path parent, String prefix) {
        coordinator.start(StoredDataCluster.MAX_LOG_RETENTION, StoredDataCluster.MAX_HISTORY_RETENTION);
        assertThat(new KeyedCommits().killWhenFileAppears(coordinator, coordinator, parent, prefix))
                .isTrue();
    }

    private void assertOpens(Path file, Consumer<Server> beforeStart) throws IOException {
        StoredData data = StoredData.unpack(file, directory);
        LedgerAudit audit;
        try (StoredDataCluster cluster = new StoredDataCluster(
                TestJars.coordinator().program(), TestJars.bank().program(), directory)) {
            beforeStart.accept(cluster.coordinator());
            cluster.coordinator().start(StoredDataCluster.MAX_LOG_RETENTION, StoredDataCluster.MAX_HISTORY_RETENTION);
            cluster.bank().start();
            cluster.awaitReady(cluster.coordinator());
            cluster.awaitReady(cluster.bank());

            assertOutcomes(cluster, data.transactions());
            assertKeyedBeginIsRecognised(cluster, data);
            if (data.history() != null) {
                assertHistory(cluster, data.history());
            }
            if (data.sagas() != null) {
                assertThat(data.sagas())
                        .isNotEmpty()
                        .allSatisfy(saga -> assertFinishes(cluster, saga, saga.callbacks()));
            }

            Polling.until(
                    "the bank is not in doubt",
                    Timeouts.CONDITION,
                    () -> cluster.client().prepared(cluster.bank()).isEmpty());
            Polling.until(
                    "every commit is acknowledged",
                    Timeouts.CONDITION,
                    () -> cluster.client().unacknowledgedBranches(List.of(cluster.coordinator())) == 0);
            assertThat(cluster.sendLateRequest(data.id("refused")))
                    .as("status of a request for a transaction that has a tombstone")
                    .isEqualTo(409);
            assertThat(cluster.sendLateRequest(data.id("forgotten")))
                    .as("status of a request for a transaction below the horizon")
                    .isEqualTo(409);
            for (Protocol protocol : Protocol.values()) {
                cluster.transfer("new-" + protocol, protocol, false, id -> {});
            }
            cluster.bank().close();
            audit = cluster.audit();
        }
        List<Attempt> attempts = data.transactions().stream()
                .filter(transaction -> !transaction.name().equals("keyed"))
                .map(transaction -> new Attempt(
                        transaction.id(),
                        transaction.outcome().equals("ABORTED") ? Attempt.Result.ABORTED : Attempt.Result.COMMITTED))
                .toList();
        assertThat(audit.violations(audit.openingTotal(), attempts)).isEmpty();
    }

    private static void assertOutcomes(StoredDataCluster cluster, List<StoredData.Transaction> transactions) {
        Map<String, String> expected = new TreeMap<>();
        transactions.forEach(transaction -> expected.put(transaction.id(), transaction.outcome()));
        Map<String, String> reported = new TreeMap<>();
        Polling.within(Timeouts.CONDITION, () -> {
            reported.putAll(cluster.outcomes(List.copyOf(expected.keySet())));
            return reported.equals(expected);
        });
        assertThat(reported).as("%s", transactions).isNotEmpty().isEqualTo(expected);
    }

    private static void assertKeyedBeginIsRecognised(StoredDataCluster cluster, StoredData data) {
        TransactionView keyed = cluster.beginWithIdempotencyKey();
        assertThat(keyed.id()).isEqualTo(data.id("keyed"));
        assertThat(keyed.outcome()).isEqualTo("COMMITTED");
    }

    /** After a restart, the names and events of finished transactions exist only in the history database. */
    private void assertHistory(StoredDataCluster cluster, List<StoredData.Transaction> history) {
        assertThat(history).isNotEmpty().allSatisfy(transaction -> {
            JsonNode found = cluster.read("/v1/transactions?name=" + transaction.name());
            assertThat(found.findValuesAsString("id")).containsExactly(transaction.id());
            assertThat(found.findValuesAsString("outcome")).contains(transaction.outcome());
            assertThat(cluster.read("/v1/transactions/" + transaction.id() + "/events")
                            .toString())
                    .contains("\"BEGUN\"");
        });
        assertThat(directory.resolve("coordinator/history.broken")).doesNotExist();
    }

    /** Cancels an active saga and retries a failed one. One that was cancelling must continue by itself. */
    private static void assertFinishes(StoredDataCluster cluster, StoredData.Saga stored, List<String> callbacks) {
        SagaClient saga = new SagaClient(cluster, stored.path());
        if (!stored.state().equals("Cancelling")) {
            assertThat(saga.status()).isEqualTo("200 " + stored.state());
            assertThat(cluster.proxy().callbacksOf(stored.name())).isEmpty();
        }
        assertThat(saga.summary("name")).isEqualTo(stored.name());
        assertThat(saga.summary("deadline")).isEqualTo(stored.deadline());
        if (stored.state().equals("Active")) {
            saga.end("cancel");
        } else if (stored.state().equals("FailedToCancel")) {
            saga.operate("retry", Map.of());
        }
        saga.awaitState(stored.state().equals("Closed") ? "Closed" : "Cancelled");
        assertThat(cluster.proxy().callbacksOf(stored.name()).stream().distinct())
                .containsExactlyElementsOf(callbacks);
    }

    static List<Path> withBackup() throws IOException {
        return Sample.of(
                all().stream().filter(file -> !file.endsWith(BEFORE_BACKUPS)).toList(), withLastRelease(FIRST_BACKUP));
    }

    @Sampled
    @ParameterizedTest
    @MethodSource("withBackup")
    void restoringAnOlderVersionsBackupKeepsOutcomesAndIdempotencyKeys(Path file) throws IOException {
        Path old = directory.resolve("old");
        StoredData data = StoredData.unpack(file, old);
        assertThat(data.history()).isNotNull();

        try (StoredDataCluster cluster = new StoredDataCluster(
                TestJars.coordinator().program(), TestJars.bank().program(), directory)) {
            cluster.coordinator()
                    .start(
                            StoredDataCluster.MAX_LOG_RETENTION,
                            "--assent.cluster.groups="
                                    + Objects.requireNonNull(old.resolve(StoredData.BACKUPS)
                                                    .toFile()
                                                    .list())
                                            .length,
                            "--assent.cluster.restore=" + old.resolve(StoredData.BACKUPS));
            cluster.awaitReady(cluster.coordinator());

            assertOutcomes(cluster, Objects.requireNonNull(data.restored()));
            assertKeyedBeginIsRecognised(cluster, data);
            cluster.postToTransaction(cluster.begin(), "/commit", Map.of("branches", List.of()));
            if (data.sagas() != null) {
                assertThat(data.sagas()).isNotEmpty().allSatisfy(saga -> assertRestored(cluster, saga));
            }
        }
    }

    /** A saga that was active in the backup is held until an operator releases it. A later one has no known outcome. */
    private static void assertRestored(StoredDataCluster cluster, StoredData.Saga stored) {
        SagaClient saga = new SagaClient(cluster, stored.path());
        if (stored.restored() == null) {
            assertThat(saga.status()).startsWith("412 The outcome of the saga is unknown");
            return;
        }
        if (stored.state().equals("Active")) {
            assertThat(saga.status()).startsWith("412 The saga is held");
            assertThat(saga.summary("attention")).isEqualTo("HELD");
            saga.operate("release", Map.of("by", "anna", "reason", "It is still running"));
        }
        assertFinishes(cluster, stored, stored.restored());
    }

    @Test
    @EnabledIfSystemProperty(named = "assent.stored.write", matches = "[0-9a-f]{7,}")
    void writesADataSet() throws IOException {
        Path file = DATA_SETS.resolve(System.getProperty("assent.stored.write") + ".zip");
        new StoredDataWriter(jars(), directory).write(file);
        assertThat(file).isNotEmptyFile();
    }

    /** Returns the configured directory of jars or, by default, a directory with copies of this build's jars. */
    private Path jars() throws IOException {
        String configured = System.getProperty("assent.stored.jars");
        if (configured != null) {
            return Path.of(configured);
        }
        Path jars = Files.createDirectories(directory.resolve("jars"));
        for (Path jar : List.of(TestJars.BANK, TestJars.COORDINATOR, TestJars.COORDINATOR_CRASH_POINTS)) {
            Files.copy(jar, jars.resolve(jar.getFileName()));
        }
        return jars;
    }
}
