package io.assent.system.documentation;

import static io.assent.system.documentation.BackedUpBanks.INVALID_BACKUP;
import static io.assent.system.documentation.BackedUpBanks.REJECTED;
import static io.assent.system.documentation.BackedUpBanks.USAGE;
import static io.assent.system.documentation.BackedUpBanks.example;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Polling;
import io.assent.system.Timeouts;
import io.assent.system.documentation.BackedUpBanks.Backup;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the commands of the page on database backups while two banks on different engines transfer money under all
 * protocols. Each test restores and audits several backups, and then runs the banks against the unchanged coordinator.
 */
abstract class DatabaseBackupsContract {

    private static final int DUMPS = 3;
    private static final int CONTROLS = 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private BackedUpBanks banks;

    private BinlogServer second;

    abstract BinlogServer secondServer(Path directory) throws IOException;

    /** Returns the number of marks to recover. */
    abstract int recoveries();

    @BeforeEach
    void startBanks() throws IOException, SQLException {
        second = secondServer(directory);
        banks = new BackedUpBanks(List.of("bank-a"), List.of(second), directory);
        banks.start();
        banks.variables.put("BANK_A", banks.databases.getFirst().clientUrl());
        banks.variables.put("BANK_B", second.writeOptionFile().toString());
    }

    @Test
    void dumpsTakenUnderLoadAgreeAndTheBanksRunOnThem() throws IOException, SQLException {
        second.administer("CREATE TABLE bank.a_first (id INT PRIMARY KEY)");
        TransferLoad load = banks.startLoad();
        List<Backup> backups = new ArrayList<>();
        for (int number = 0; number < DUMPS; number++) {
            backups.add(dumpSlowly(load, "dumps-" + number));
        }
        String report = CodeBlocks.containing("docs/developing/consistent-reads.md", "curl");
        assertThat(sumOf(banks.runInPause(report))).isEqualByComparingTo(banks.total());
        Set<String> lost = new HashSet<>(banks.stopAndAudit(load).committed());
        assertThatAFailedDumpLeavesNoDirectory();

        backups.forEach(this::restoreDumpsAndAudit);

        lost.removeAll(LedgerAudit.read(banks.databases).committed());
        assertThat(lost).isNotEmpty();
        for (BankDatabase database : banks.databases) {
            assertThat(banks.lostIds(database.bank())).containsExactlyInAnyOrderElementsOf(lost);
        }
        banks.restartBanks();
        banks.stopAndAudit(banks.startLoad());
    }

    /** Locks the first table of bank-b, so that its dump reads the accounts only after further commits. */
    private Backup dumpSlowly(TransferLoad load, String name) throws IOException, SQLException {
        Backup backup = new Backup(name, load.attempts());
        String command = example("databases dump").replace("monday", name);
        CompletableFuture<String> dumps;
        try (Connection connection = second.connectAsRoot();
                Statement statement = connection.createStatement()) {
            statement.execute("LOCK TABLES bank.a_first WRITE");
            // The load's HTTP client needs the common pool.
            dumps = CompletableFuture.supplyAsync(() -> banks.runInPause(command), Thread::startVirtualThread);
            Polling.until(
                    "the pause has ended",
                    Timeouts.CONDITION,
                    () -> dumps.isDone()
                            || banks.shell("ls .assent-partial-*/1-bank.dump").succeeded());
            assertThat(ProcessHandle.current().descendants().flatMap(process -> process.info().commandLine().stream()))
                    .as(() -> dumps.getNow("the command lines"))
                    .anyMatch(line -> line.contains("--single-transaction"))
                    .noneMatch(line -> line.contains(BackedUpBanks.SECRET));
            load.awaitCommits();
        }
        dumps.join();
        return backup;
    }

    private void assertThatAFailedDumpLeavesNoDirectory() throws SQLException {
        second.administer("CREATE VIEW bank.broken AS SELECT id FROM bank.a_first", "DROP TABLE bank.a_first");

        assertThat(banks.runInPause(1, "assent databases dump failed")).contains("No dump was written", "broken");
        assertThat(banks.run("ls -A")).doesNotContain("failed", "partial");
    }

    private void restoreDumpsAndAudit(Backup backup) {
        banks.run("""
                cd %s
                psql -X "${BANK_A%%/*}/postgres" -c "DROP DATABASE bank WITH (FORCE)" -c "CREATE DATABASE bank"
                pg_restore --exit-on-error --dbname="$BANK_A" 1-bank.dump
                mariadb --defaults-file="$BANK_B" -e "DROP DATABASE bank; CREATE DATABASE bank"
                mariadb --defaults-file="$BANK_B" bank <2-bank.sql
                """.formatted(backup.name()));
        assertThat(banks.violations(backup)).as(backup.name()).isEmpty();
    }

    private static BigDecimal sumOf(String responses) {
        return JsonMapper.shared().readTree("[" + responses.replace("}{", "},{") + "]").findValues("total").stream()
                .map(total -> total.decimalValue())
                .reduce(BigDecimal.ZERO, BigDecimal::add);
    }

    /** Every second mark is set by the script of release 0.0.10. The controls are set by it without a pause. */
    @Test
    void serversRecoveredToAMarkAgreeAndTheBanksRunOnThem() throws IOException, SQLException {
        TransferLoad load = banks.startLoad();
        Backup tooEarly = banks.setMark(load);
        banks.takeBaseBackups();
        String released = BackedUpBanks.releasedScript();
        List<Backup> controls = new ArrayList<>();
        while (controls.size() < CONTROLS) {
            controls.add(banks.setPlainMark(released.replace("assent pause --limit 2s -- ", ""), load));
        }
        List<Backup> marks = new ArrayList<>();
        while (marks.size() < recoveries()) {
            marks.add(banks.setPlainMark(released, load));
            marks.add(banks.setMark(load));
        }
        load.awaitCommits();
        banks.killBanks();
        load.stop();
        second.killAndArchive();

        assertThatAControlDisagrees(controls);
        int rolledBack = 0;
        for (Backup mark : marks) {
            banks.restore(mark);
            if (mark.equals(marks.getLast())) {
                assertThatUnusableArchivesAreRejected();
            }
            rolledBack += recover();
            assertThat(banks.violations(mark)).as(mark.name()).isEmpty();
        }
        assertThat(rolledBack)
                .as("the branches that were prepared at the marks")
                .isPositive();
        assertThatAUsedServerIsRejected(tooEarly);
        banks.run("assent prepared-branches");

        banks.restartBanks();
        TransferLoad later = banks.startLoad();
        banks.setMark(later);
        banks.stopAndAudit(later);
    }

    private void assertThatAControlDisagrees(List<Backup> controls) throws IOException {
        List<String> violations = new ArrayList<>();
        for (int number = 0; number < controls.size() && violations.isEmpty(); number++) {
            banks.restore(controls.get(number));
            recover();
            violations.addAll(banks.violations(new Backup("control", List.of())));
        }
        assertThat(violations).anyMatch(violation -> violation.contains("committed partially"));
    }

    /** Returns the number of prepared branches that the command has rolled back. */
    private int recover() throws IOException {
        String result = banks.run(example("--binlog-archive") + " -o json");
        return JsonMapper.shared()
                .readTree(result.substring(result.indexOf('{')))
                .required("rolledBack")
                .asInt();
    }

    /** The recovery that follows shows that these commands have changed nothing. */
    private void assertThatUnusableArchivesAreRejected() throws IOException {
        String command = example("--binlog-archive").replace("/backups/bank/binlog", "copy");
        Map.of("truncate -s 300 copy/*", "is cut short", "rm copy/*", "lacks binlog")
                .forEach((damage, message) -> assertThat(banks.run(
                                INVALID_BACKUP, "rm -rf copy; cp -r bank-b/binlog copy; " + damage + "; " + command))
                        .contains(message));
        assertThat(banks.run(USAGE, "ASSENT_DATABASE_URL=$BANK_A; " + command))
                .contains("is 1 in the mark, and 0 in the URLs");
    }

    /** Only PostgreSQL is restored again, so the other server has already replayed its archive. */
    private void assertThatAUsedServerIsRejected(Backup tooEarly) throws IOException {
        WalServer postgres = banks.postgres.getFirst();
        banks.prepareRecovery(postgres);
        String prepare = example("prepare-recovery").replaceAll("(?m)^ *(mv|cp) .*", "");
        assertThat(banks.run(INVALID_BACKUP, "MARK=" + tooEarly.name() + "\n" + postgres.adapt(prepare)))
                .contains("do not reach the mark");
        postgres.start();
        postgres.database.awaitUp();

        assertThat(banks.run(REJECTED, example("--binlog-archive")))
                .contains("does not run on an unchanged base backup");

        second.restoreBaseBackup();
        recover();
    }
}
