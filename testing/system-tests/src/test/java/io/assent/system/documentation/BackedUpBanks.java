package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Directories;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import io.assent.system.ServerGroup;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A coordinator, banks on servers whose logs are archived, and a shell for the commands of the page on database backups.
 * The tool connects as a user whose password needs quoting everywhere.
 */
final class BackedUpBanks implements AutoCloseable {

    static final String PAGE = "docs/operating/database-backups.md";
    static final String SECRET = "hunter2";
    static final int USAGE = 2;
    static final int REJECTED = 6;
    static final int INVALID_BACKUP = 8;

    private static final BigDecimal BALANCE = new BigDecimal("1000.00");
    private static final String PASSWORD = SECRET + " '\"$@#%";

    /** The variables of the shell. */
    final Map<String, String> variables = new HashMap<>();

    final List<WalServer> postgres;
    final List<BankDatabase> databases;
    final Path marks;

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final List<BinlogServer> others;
    private final List<Server> banks = new ArrayList<>();
    private final List<TransferLoad> loads = new ArrayList<>();
    private final ServerGroup servers;
    private final Path directory;
    private Server coordinator;

    /** A mark or a directory of dumps, and the transfers that had been reported before it. */
    record Backup(String name, List<Attempt> earlier) {}

    BackedUpBanks(List<String> onPostgres, List<BinlogServer> others, Path directory) {
        this.directory = directory;
        this.others = others;
        servers = new ServerGroup(directory);
        postgres =
                onPostgres.stream().map(bank -> new WalServer(bank, directory)).toList();
        databases = Stream.concat(
                        postgres.stream().map(server -> server.database),
                        others.stream().map(server -> server.database))
                .toList();
        marks = directory.resolve("backups/marks.txt");
    }

    /** Starts all servers, and opens the accounts. */
    void start() throws IOException, SQLException {
        new RequiredProgram("pg_dump", "postgresql").assumeInstalled();
        TestDatabases.parse("postgres", directory);
        installTool();
        coordinator = servers.startCoordinator(TestJars.coordinator().program());
        for (WalServer server : postgres) {
            server.start();
        }
        for (WalServer server : postgres) {
            server.database.awaitUp();
            server.createUser("backup", PASSWORD);
            banks.add(startBank(server.database, TestJars.bank().program()));
        }
        for (BinlogServer server : others) {
            Files.createDirectories(server.base.getParent());
            server.start();
            server.administer(
                    "CREATE USER backup IDENTIFIED BY '" + PASSWORD.replace("'", "''") + "'",
                    "GRANT ALL ON *.* TO backup");
            banks.add(startBank(server.database, server.bankProgram()));
        }
        servers.awaitReady();
        for (int number = 0; number < TransferLoad.ACCOUNTS; number++) {
            for (Server bank : banks) {
                client.openAccount(bank, TransferLoad.account(number), BALANCE);
            }
        }
        variables.putAll(Map.of(
                "ASSENT_ENDPOINTS", coordinator.url().toString(),
                "ASSENT_DATABASE_URL",
                        databases.stream().map(BackedUpBanks::urlOf).collect(Collectors.joining("\n    ")),
                "A", banks.getFirst().url().toString(),
                "B", banks.getLast().url().toString()));
    }

    /** Writes a script that starts the tool faster than the released one, because the tests run it often. */
    private void installTool() throws IOException {
        String command = Jvm.command(Jvm.jar(TestJars.TOOL), List.of()).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        Path script = Files.createDirectory(directory.resolve("bin")).resolve("assent");
        Files.writeString(script, "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }

    static String urlOf(BankDatabase database) {
        String password = URLEncoder.encode(PASSWORD, StandardCharsets.UTF_8).replace("+", "%20");
        return database.clientUrl().replace("bank@", "backup:" + password + "@");
    }

    /** All banks request early votes, so that branches are prepared during a pause. */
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

    BigDecimal total() {
        return BALANCE.multiply(BigDecimal.valueOf((long) databases.size() * TransferLoad.ACCOUNTS));
    }

    /** Returns the only example of the page that contains the text. */
    static String example(String text) throws IOException {
        return CodeBlocks.containing(PAGE, text);
    }

    /** Runs a script in the directory that stands for the page's {@code /backups}. No output may have the password. */
    Command.Result shell(String script) {
        String adapted = script.replace(" /backups/bank/", " /backups/" + BinlogServer.BANK + "/")
                .replace(" /backups/", " " + marks.getParent() + "/");
        List<String> path = new ArrayList<>(List.of(directory.resolve("bin").toString()));
        for (BinlogServer server : others) {
            adapted = server.adapt(adapted);
            path.add(server.programs().toString());
        }
        Command.Result result = Command.of("bash", "-ec", adapted)
                .in(marks.getParent())
                .environment(environment -> {
                    environment.putAll(variables);
                    environment.put(
                            "PATH",
                            String.join(File.pathSeparator, path) + File.pathSeparator + environment.get("PATH"));
                })
                .run();
        assertThat(result.output()).doesNotContain(SECRET);
        return result;
    }

    /** Runs a script that must succeed, and returns its output. */
    String run(String script) {
        return outputOf(shell(script), 0);
    }

    /** Runs a script that must exit with the status, and returns its output. */
    String run(int status, String script) {
        return outputOf(shell(script), status);
    }

    /** Repeats the script while its pause reaches the limit, as it can on a busy machine. */
    String runInPause(String script) {
        return runInPause(0, script);
    }

    String runInPause(int status, String script) {
        return outputOf(
                Polling.untilPresent(
                        "a pause lasts",
                        Timeouts.CONDITION,
                        () -> Optional.of(shell(script)).filter(run -> run.status() != REJECTED)),
                status);
    }

    private static String outputOf(Command.Result result, int status) {
        assertThat(result.status()).as(result.output()).isEqualTo(status);
        return result.output();
    }

    void takeBaseBackups() throws IOException, SQLException {
        for (WalServer server : postgres) {
            run(server.adapt(example("pg_basebackup") + "\nchown -R --reference=$PGDATA /backups/shop/base"));
        }
        for (BinlogServer server : others) {
            server.takeBaseBackup();
        }
    }

    /** Sets a mark with the tool, after further commits. */
    Backup setMark(TransferLoad load) throws IOException {
        load.awaitCommits();
        List<Attempt> earlier = load.attempts();
        return new Backup(
                runInPause(example("databases mark ") + " --request-timeout=60s")
                        .strip(),
                earlier);
    }

    /** Sets a mark with a script that appends it in the plain format, after further commits. */
    Backup setPlainMark(String script, TransferLoad load) throws IOException {
        load.awaitCommits();
        List<Attempt> earlier = load.attempts();
        runInPause(script);
        return new Backup(Files.readAllLines(marks).getLast().split(" ", 2)[0], earlier);
    }

    /** Returns the script with which the manual of 0.0.10 sets a mark in $BANK_A and $BANK_B. */
    static String releasedScript() throws IOException {
        return Files.readString(Repository.path("testing/system-tests/src/test/resources/released-mark-script.bash"));
    }

    void killBanks() {
        banks.forEach(Server::kill);
    }

    /** Stops a PostgreSQL server, and prepares its base backup for the mark in $MARK. */
    void prepareRecovery(WalServer server) throws IOException {
        server.database.close();
        run(server.adapt(example("prepare-recovery")));
        Directories.delete(Path.of(server.data + ".old"));
    }

    /** Restores the base backups of all servers for a mark, and starts them. */
    void restore(Backup mark) throws IOException {
        variables.put("MARK", mark.name());
        for (WalServer server : postgres) {
            prepareRecovery(server);
            server.start();
        }
        for (BinlogServer server : others) {
            server.restoreBaseBackup();
        }
        databases.forEach(BankDatabase::awaitUp);
    }

    List<String> violations(Backup backup) {
        return LedgerAudit.read(databases).violations(total(), backup.earlier());
    }

    /** Returns the transactions that {@code assent lost-commits} lists for a bank. */
    List<JsonNode> lostCommits(String bank) {
        String output = shell("assent lost-commits -o json --participant " + bank + " 2>/dev/null")
                .output();
        return JsonMapper.shared()
                .readTree(output)
                .required("transactions")
                .valueStream()
                .toList();
    }

    /** Starts the banks on restored databases as the page describes, and resolves the commits that were interrupted. */
    void restartBanks() {
        banks.forEach(Server::start);
        banks.forEach(client::awaitReady);
        Map<String, List<String>> lost = new HashMap<>();
        Polling.until("the interrupted commits are resolved", Timeouts.CONDITION.multipliedBy(2), () -> {
            String listed = shell("assent transactions list --attention -o json 2>/dev/null")
                    .output();
            int resolved = 0;
            for (JsonNode transaction : JsonMapper.shared().readTree(listed).path("transactions")) {
                String id = transaction.path("id").asString();
                String branch = transaction.at("/attention/branch").asString("");
                if (!branch.isEmpty()
                        && lost.computeIfAbsent(branch, this::lostIds).contains(id)) {
                    run("assent transactions resolve %s --branch %s --outcome ABORTED --reason Restored"
                            .formatted(id, branch));
                    resolved++;
                }
            }
            return resolved == 0 && unacknowledgedBranches() == 0;
        });
    }

    List<String> lostIds(String bank) {
        return lostCommits(bank).stream()
                .map(each -> each.path("id").asString())
                .toList();
    }

    private int unacknowledgedBranches() {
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
        assertThat(audit.violations(total(), load.attempts())).isEmpty();
        return audit;
    }

    @Override
    public void close() {
        servers.close();
        loads.forEach(TransferLoad::stop);
        others.forEach(server -> server.database.server().kill());
        postgres.forEach(server -> server.database.close());
    }
}
