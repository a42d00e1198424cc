package io.assent.system.documentation;

import static io.assent.system.documentation.BackedUpBanks.TOTAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Polling;
import io.assent.system.RequiredProgram;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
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
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the scripts of the page on database backups while two banks on different engines transfer money under all
 * protocols. Each test restores and audits several backups, and then runs the banks against the unchanged coordinator.
 */
abstract class DatabaseBackupsContract {

    static final String PAGE = "docs/operating/database-backups.md";

    private static final int DUMPS = 3;
    private static final int CONTROLS = 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private BackedUpBanks banks;

    /** A directory of dumps or a mark, and the transfers that had been reported before it. */
    private record Backup(String name, List<Attempt> earlier) {}

    abstract BinlogServer secondServer(Path directory) throws IOException;

    /** Returns the number of marks to recover. */
    abstract int recoveries();

    @BeforeEach
    void startBanks() throws IOException {
        new RequiredProgram("pg_dump", "postgresql").assumeInstalled();
        banks = new BackedUpBanks(secondServer(directory), directory);
        banks.start();
    }

    private static String script(String text) throws IOException {
        return CodeBlocks.containing(PAGE, text);
    }

    @Test
    void dumpsTakenUnderLoadAgreeAndTheBanksRunOnThem() throws IOException, SQLException {
        banks.second.administer("CREATE TABLE bank.a_first (id INT PRIMARY KEY)");
        TransferLoad load = banks.startLoad();
        List<Backup> backups = new ArrayList<>();
        for (int number = 0; number < DUMPS; number++) {
            backups.add(dumpSlowly(load, Files.createDirectory(directory.resolve("dumps-" + number))));
        }
        String report = CodeBlocks.containing("docs/developing/consistent-reads.md", "curl");
        assertThat(sumOf(banks.runInPause(report, directory))).isEqualByComparingTo(TOTAL);
        Set<String> lost = new HashSet<>(banks.stopAndAudit(load).committed());

        backups.forEach(this::restoreDumpsAndAudit);

        lost.removeAll(LedgerAudit.read(banks.databases).committed());
        assertThat(lost).isNotEmpty();
        for (BankDatabase database : banks.databases) {
            assertThat(lostCommits(database)).containsExactlyInAnyOrderElementsOf(lost);
        }
        banks.restartBanks();
        banks.stopAndAudit(banks.startLoad());
    }

    /** Locks the first table of bank-b, so that its dump reads the accounts only after further commits. */
    private Backup dumpSlowly(TransferLoad load, Path parent) throws IOException, SQLException {
        Backup backup = new Backup(parent + "/backup-*Z", load.attempts());
        String script = script("pg_dump");
        CompletableFuture<String> dumps;
        try (Connection connection = banks.second.connectAsRoot();
                Statement statement = connection.createStatement()) {
            statement.execute("LOCK TABLES bank.a_first WRITE");
            // The load's HTTP client needs the common pool.
            dumps = CompletableFuture.supplyAsync(() -> banks.runInPause(script, parent), Thread::startVirtualThread);
            Polling.until(
                    "the pause has ended",
                    Timeouts.CONDITION,
                    () -> dumps.isDone()
                            || banks.shell("ls */bank-a.dump", parent).succeeded());
            load.awaitCommits();
        }
        dumps.join();
        return backup;
    }

    private void restoreDumpsAndAudit(Backup backup) {
        banks.run("""
                set -e
                cd %s
                psql -X "${BANK_A%%/*}/postgres" -c "DROP DATABASE bank WITH (FORCE)" -c "CREATE DATABASE bank"
                pg_restore --dbname="$BANK_A" bank-a.dump
                mariadb --defaults-file="$BANK_B" -e "DROP DATABASE bank; CREATE DATABASE bank"
                mariadb --defaults-file="$BANK_B" bank <bank-b.sql
                """.formatted(backup.name()));
        assertThat(LedgerAudit.read(banks.databases).violations(TOTAL, backup.earlier()))
                .as("the violations in %s", backup.name())
                .isEmpty();
    }

    private static BigDecimal sumOf(String responses) {
        return JsonMapper.shared().readTree("[" + responses.replace("}{", "},{") + "]").findValues("total").stream()
                .map(total -> total.decimalValue())
                .reduce(BigDecimal.ZERO, BigDecimal::add);
    }

    private List<String> lostCommits(BankDatabase database) {
        String command = "assent lost-commits -o json --participant %s --database %s 2>/dev/null"
                .formatted(database.bank(), database.clientUrl());
        return JsonMapper.shared()
                .readTree(banks.shell(command, directory).output())
                .findValuesAsString("id");
    }

    @Test
    void serversRecoveredToAMarkAgreeAndTheBanksRunOnThem() throws IOException, SQLException {
        TransferLoad load = banks.startLoad();
        banks.takeBaseBackups();
        String marking = script("pg_create_restore_point");
        List<Backup> controls = setMarks(CONTROLS, marking.replace("assent pause --limit 2s -- ", ""), load);
        List<Backup> marks = setMarks(recoveries(), marking, load);
        assertThatABrokenPauseLeavesNoMark(marking);
        load.awaitCommits();
        banks.killBanks();
        load.stop();
        banks.archiveLogs();

        assertThatAControlDisagrees(controls);
        int prepared = 0;
        for (Backup mark : marks) {
            prepared += recover(mark);
            assertThat(LedgerAudit.read(banks.databases).violations(TOTAL, mark.earlier()))
                    .as("the violations at %s", mark.name())
                    .isEmpty();
        }
        assertThat(prepared).as("the branches that were prepared at the marks").isPositive();
        assertThatTheScriptsRejectUnusableMarks();
        banks.run("assent prepared-branches");

        banks.restartBanks();
        resolveTheInterruptedCommits();
        TransferLoad later = banks.startLoad();
        setMarks(1, marking, later);
        banks.stopAndAudit(later);
    }

    /** Also starts a new binary log after some marks, so that a recovery needs several. */
    private List<Backup> setMarks(int count, String script, TransferLoad load) throws IOException, SQLException {
        List<Backup> marks = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            load.awaitCommits();
            List<Attempt> earlier = load.attempts();
            banks.runInPause(script, directory);
            marks.add(new Backup(listedMarks().getLast().split(" ", 2)[0], earlier));
            if (number % 4 == 1) {
                banks.second.administer("FLUSH BINARY LOGS");
            }
        }
        return marks;
    }

    private List<String> listedMarks() throws IOException {
        return Files.readAllLines(directory.resolve("marks.txt"));
    }

    private void assertThatABrokenPauseLeavesNoMark(String marking) throws IOException {
        List<String> before = listedMarks();
        Command.Result result = banks.shell(marking.replace("psql ", "sleep 3; psql "), directory);

        assertThat(result.succeeded()).as(result.output()).isFalse();
        assertThat(listedMarks()).isEqualTo(before);
    }

    private void assertThatAControlDisagrees(List<Backup> controls) throws IOException, SQLException {
        List<String> violations = new ArrayList<>();
        for (int number = 0; number < controls.size() && violations.isEmpty(); number++) {
            recover(controls.get(number));
            violations.addAll(LedgerAudit.read(banks.databases).violations(TOTAL, List.of()));
        }
        assertThat(violations).anyMatch(violation -> violation.contains("committed partially"));
    }

    /** Follows the page, and returns the number of prepared branches that it has rolled back. */
    private int recover(Backup mark) throws IOException, SQLException {
        banks.variables.put("MARK", mark.name());
        banks.recoverPostgres(script("recovery.signal"));
        banks.second.restoreBaseBackup();
        banks.variables.putAll(banks.second.basePosition());
        banks.run(script("--stop-position"));
        int prepared = banks.databases.stream()
                .mapToInt(BankDatabase::preparedBranches)
                .sum();
        banks.run(script("XA ROLLBACK"));
        return prepared;
    }

    private void assertThatTheScriptsRejectUnusableMarks() throws IOException {
        String replay = script("--stop-position");
        String shortArchive =
                "mkdir short; cp $BINLOG_ARCHIVE/* short; truncate -s 200 short/*; BINLOG_ARCHIVE=short\n";
        Map.of(
                        "MARK=unlisted\n" + script("recovery.signal"), "is not in marks.txt",
                        "MARK=unlisted\n" + replay, "is not in marks.txt",
                        "FIRST=binlog.999999\n" + replay, "later than the mark",
                        shortArchive + replay, "has not reached the mark")
                .forEach((script, message) -> {
                    Command.Result result = banks.shell(script, directory);
                    assertThat(result.succeeded()).isFalse();
                    assertThat(result.output()).contains(message);
                });
    }

    private void resolveTheInterruptedCommits() {
        Map<String, List<String>> lost =
                banks.databases.stream().collect(Collectors.toMap(BankDatabase::bank, this::lostCommits));
        Polling.until("the interrupted commits are resolved", Timeouts.CONDITION.multipliedBy(2), () -> {
            String listed = banks.shell("assent transactions list --attention -o json 2>/dev/null", directory)
                    .output();
            int resolved = 0;
            for (JsonNode transaction : JsonMapper.shared().readTree(listed).path("transactions")) {
                String id = transaction.path("id").asString();
                String branch = transaction.at("/attention/branch").asString("");
                if (lost.getOrDefault(branch, List.of()).contains(id)) {
                    banks.run("assent transactions resolve %s --branch %s --outcome ABORTED --reason Restored"
                            .formatted(id, branch));
                    resolved++;
                }
            }
            return resolved == 0 && banks.unacknowledgedBranches() == 0;
        });
    }
}
