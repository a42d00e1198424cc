package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Host;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the commands of the page on consistent reads while two banks on PostgreSQL transfer money under all protocols.
 * It restores and audits each backup, and runs the banks on the last one.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class ConsistentBackupIT {

    private static final String PAGE = "docs/developing/consistent-reads.md";
    private static final int BACKUPS = 5;
    private static final BigDecimal BALANCE = new BigDecimal("1000.00");
    private static final BigDecimal TOTAL = BALANCE.multiply(BigDecimal.valueOf(2L * TransferLoad.ACCOUNTS));
    private static final int REJECTED = 6;

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private LocalCluster cluster;

    /** The directory of the dumps, and the transfers that had been reported before they were taken. */
    private record Backup(Path dumps, List<Attempt> earlier) {}

    @Test
    void dumpsTakenUnderLoadAgreeAndTheBanksRunOnThem() throws IOException {
        TransferLoad load = startCluster();
        List<Backup> backups = new ArrayList<>();
        try {
            load.start();
            for (int number = 0; number < BACKUPS; number++) {
                load.awaitCommits();
                Backup backup =
                        new Backup(Files.createDirectory(directory.resolve("backup-" + number)), load.attempts());
                runInPause(CodeBlocks.containing(PAGE, "pg_dump"), backup.dumps());
                backups.add(backup);
            }
            assertThat(sumOf(runInPause(CodeBlocks.containing(PAGE, "curl"), directory)))
                    .isEqualByComparingTo(TOTAL);
            load.awaitCommits();
        } finally {
            load.stop();
        }
        Set<String> lost = new HashSet<>(stopBanksAndAudit(load.attempts()).committed());

        backups.forEach(this::restoreAndAudit);

        lost.removeAll(LedgerAudit.read(cluster.databases()).committed());
        String report = shell("assent lost-commits --participant bank-a --database \"$BANK_A\" -o json", directory)
                .output();
        assertThat(lost).isNotEmpty();
        assertThat(JsonMapper.shared().readTree(report).findValuesAsString("id"))
                .containsExactlyInAnyOrderElementsOf(lost);
        transferAfterTheRestore();
    }

    private TransferLoad startCluster() throws IOException {
        new RequiredProgram("pg_dump", "postgresql").assumeInstalled();
        Databases databases = TestDatabases.parse("postgres", directory);
        List<Server> coordinator = Coordinators.create(
                List.of("n1"), TestJars.coordinator().program(), List.of(), directory, name -> Host.LOOPBACK);
        cluster = new LocalCluster(coordinator, TestJars.bank().program(), databases, directory, name -> Host.LOOPBACK);
        cluster.start();
        cluster.all().forEach(client::awaitReady);
        for (int number = 0; number < TransferLoad.ACCOUNTS; number++) {
            client.openAccount(cluster.bankA(), TransferLoad.account(number), BALANCE);
            client.openAccount(cluster.bankB(), TransferLoad.account(number), BALANCE);
        }
        return new TransferLoad(cluster.banks(), List.of(Protocol.values()));
    }

    /** Repeats the script while its pause reaches the limit, as it can on a busy machine. */
    private String runInPause(String script, Path workingDirectory) {
        Command.Result result = Polling.untilPresent(
                "a pause lasts",
                Timeouts.CONDITION,
                () -> Optional.of(shell(script, workingDirectory)).filter(run -> run.status() != REJECTED));
        assertThat(result.status()).as(result.output()).isZero();
        return result.output();
    }

    private Command.Result shell(String script, Path workingDirectory) {
        return Command.of("bash", "-c", script)
                .in(workingDirectory)
                .environment(variables -> {
                    variables.put("PATH", Repository.path("cli") + File.pathSeparator + variables.get("PATH"));
                    variables.put(
                            "ASSENT_ENDPOINTS",
                            cluster.coordinators().getFirst().url().toString());
                    variables.put("A", cluster.bankA().url().toString());
                    variables.put("B", cluster.bankB().url().toString());
                    variables.put("BANK_A", cluster.databases().getFirst().clientUrl());
                    variables.put("BANK_B", cluster.databases().getLast().clientUrl());
                })
                .run();
    }

    private static BigDecimal sumOf(String responses) {
        return JsonMapper.shared().readTree("[" + responses.replace("}{", "},{") + "]").findValues("total").stream()
                .map(total -> total.decimalValue())
                .reduce(BigDecimal.ZERO, BigDecimal::add);
    }

    private LedgerAudit stopBanksAndAudit(List<Attempt> attempts) {
        Polling.until(
                "every transaction is complete",
                Timeouts.CONDITION,
                () -> cluster.banks().stream().allMatch(client::isSettled)
                        && client.unacknowledgedBranches(cluster.coordinators()) == 0);
        ChildProcess.stopAll(cluster.banks());
        LedgerAudit audit = LedgerAudit.read(cluster.databases());
        assertThat(audit.violations(TOTAL, attempts)).isEmpty();
        return audit;
    }

    private void restoreAndAudit(Backup backup) {
        for (BankDatabase database : cluster.databases()) {
            String url = database.clientUrl();
            String maintenance = url.replaceFirst("/bank$", "/postgres");
            Command.of("psql", "-X", maintenance, "-c", "DROP DATABASE bank WITH (FORCE)", "-c", "CREATE DATABASE bank")
                    .output();
            Command.of("pg_restore", "--dbname=" + url, database.bank() + ".dump")
                    .in(backup.dumps())
                    .output();
        }
        assertThat(LedgerAudit.read(cluster.databases()).violations(TOTAL, backup.earlier()))
                .as("the violations in %s", backup.dumps())
                .isEmpty();
    }

    private void transferAfterTheRestore() {
        cluster.start();
        cluster.banks().forEach(client::awaitReady);
        TransferLoad load = new TransferLoad(cluster.banks(), List.of(Protocol.values()));
        try {
            load.start();
            load.awaitCommits();
        } finally {
            load.stop();
        }
        stopBanksAndAudit(load.attempts());
    }
}
