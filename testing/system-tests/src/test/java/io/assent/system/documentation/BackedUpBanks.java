package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Directories;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import io.assent.system.ServerGroup;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A coordinator, bank-a on PostgreSQL with a WAL archive, bank-b on a server with a binary log, and a shell for them. */
final class BackedUpBanks implements AutoCloseable {

    private static final BigDecimal BALANCE = new BigDecimal("1000.00");
    static final BigDecimal TOTAL = BALANCE.multiply(BigDecimal.valueOf(2L * TransferLoad.ACCOUNTS));

    private static final int REJECTED = 6;

    /** The variables of the page's scripts. */
    final Map<String, String> variables = new HashMap<>();

    final BinlogServer second;
    final List<BankDatabase> databases;

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final List<Server> banks = new ArrayList<>();
    private final List<TransferLoad> loads = new ArrayList<>();
    private final ServerGroup servers;
    private final Path directory;
    private final BankDatabase postgres;
    private final Path walArchive;
    private Server coordinator;

    BackedUpBanks(BinlogServer second, Path directory) {
        this.directory = directory;
        this.second = second;
        servers = new ServerGroup(directory);
        postgres = BankDatabase.withServer("bank-a", Engine.POSTGRES, TestDatabases.SCRIPT, directory, List.of());
        databases = List.of(postgres, second.database);
        walArchive = directory.resolve("wal-archive");
    }

    /** Starts all servers, and opens the accounts. */
    void start() throws IOException {
        TestDatabases.parse("postgres", directory);
        Command.of("mkdir", "-m", "777", walArchive.toString()).output();
        coordinator = servers.startCoordinator(TestJars.coordinator().program());
        postgres.server().start("--archive_mode=on", "--archive_command=cp %p " + walArchive + "/%f");
        second.start();
        postgres.awaitUp();
        banks.add(startBank(postgres, TestJars.bank().program()));
        banks.add(startBank(second.database, second.bankProgram()));
        servers.awaitReady();
        for (int number = 0; number < TransferLoad.ACCOUNTS; number++) {
            for (Server bank : banks) {
                client.openAccount(bank, TransferLoad.account(number), BALANCE);
            }
        }
        variables.putAll(Map.of(
                "ASSENT_ENDPOINTS", coordinator.url().toString(),
                "ASSENT_DATABASE_URL", postgres.clientUrl() + " " + second.database.clientUrl(),
                "A", banks.getFirst().url().toString(),
                "B", banks.getLast().url().toString(),
                "BANK_A", postgres.clientUrl(),
                "BANK_B", second.writeOptionFile().toString(),
                "PGDATA", directory.resolve("bank-a").toString(),
                "WAL_ARCHIVE", walArchive.toString()));
    }

    /** Both banks request early votes, so that branches are prepared during a pause. */
    private Server startBank(BankDatabase database, List<String> program) {
        List<String> arguments = new ArrayList<>(database.arguments());
        arguments.addAll(List.of(
                "--assent.participant.id=" + database.bank(),
                "--assent.coordinators=" + coordinator.url(),
                "--bank.transfer.prepare-early=true"));
        return servers.start(Server.springBoot(database.bank(), program, arguments, directory));
    }

    /** Starts transfers under all protocols, and waits until some have committed. */
    TransferLoad startLoad() {
        TransferLoad load = new TransferLoad(banks, List.of(Protocol.values()));
        loads.add(load);
        load.start();
        load.awaitCommits();
        return load;
    }

    Command.Result shell(String script, Path workingDirectory) {
        return Command.of("bash", "-c", second.adapt(script))
                .in(workingDirectory)
                .environment(environment -> {
                    String path = environment.get("PATH");
                    environment.putAll(variables);
                    environment.put(
                            "PATH",
                            String.join(
                                    File.pathSeparator,
                                    Repository.path("cli").toString(),
                                    second.programs().toString(),
                                    path));
                })
                .run();
    }

    /** Runs a script that must succeed, and returns its output. */
    String run(String script) {
        return outputOf(shell(script, directory));
    }

    /** Repeats the script while its pause reaches the limit, as it can on a busy machine. */
    String runInPause(String script, Path workingDirectory) {
        return outputOf(Polling.untilPresent(
                "a pause lasts",
                Timeouts.CONDITION,
                () -> Optional.of(shell(script, workingDirectory)).filter(run -> run.status() != REJECTED)));
    }

    private static String outputOf(Command.Result result) {
        assertThat(result.status()).as(result.output()).isZero();
        return result.output();
    }

    void takeBaseBackups() throws SQLException {
        run("pg_basebackup -d $BANK_A -D $PGDATA-base -N -c fast -X none && chown -R --reference=$PGDATA $PGDATA-base");
        second.takeBaseBackup();
    }

    void killBanks() {
        banks.forEach(Server::kill);
    }

    void restartBanks() {
        banks.forEach(Server::start);
        banks.forEach(client::awaitReady);
    }

    /** Completes the archives of both logs. */
    void archiveLogs() throws IOException {
        String segment = run("psql -qAtX $BANK_A -c 'SELECT pg_walfile_name(pg_switch_wal())'");
        Polling.until(
                "the WAL is archived",
                Timeouts.CONDITION,
                () -> Files.exists(directory.resolve("bank-a/pg_wal/archive_status/" + segment.strip() + ".done")));
        variables.put("BINLOG_ARCHIVE", second.killAndArchive().toString());
    }

    /** Replaces PostgreSQL's data with the base backup, runs the script, and waits for the end of the recovery. */
    void recoverPostgres(String script) throws IOException {
        postgres.close();
        Directories.delete(directory.resolve("bank-a"));
        run("cp -a $PGDATA-base $PGDATA");
        run(script);
        postgres.server().start();
        postgres.server()
                .awaitReady(
                        Timeouts.CONDITION,
                        () -> shell("psql -qAtX $BANK_A -c 'SELECT pg_is_in_recovery()'", directory)
                                .output()
                                .equals("f\n"));
    }

    int unacknowledgedBranches() {
        return client.unacknowledgedBranches(List.of(coordinator));
    }

    /** Stops the load and the banks, and verifies that the databases agree with each other and with the responses. */
    LedgerAudit stopAndAudit(TransferLoad load) {
        load.stop();
        Polling.until(
                "every transaction is complete",
                Timeouts.CONDITION,
                () -> banks.stream().allMatch(client::isSettled) && unacknowledgedBranches() == 0);
        ChildProcess.stopAll(banks);
        LedgerAudit audit = LedgerAudit.read(databases);
        assertThat(audit.violations(TOTAL, load.attempts())).isEmpty();
        return audit;
    }

    @Override
    public void close() {
        servers.close();
        loads.forEach(TransferLoad::stop);
        second.database.server().kill();
        postgres.close();
    }
}
