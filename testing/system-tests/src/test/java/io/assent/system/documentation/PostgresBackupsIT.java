package io.assent.system.documentation;

import static io.assent.system.documentation.BackedUpBanks.INVALID_BACKUP;
import static io.assent.system.documentation.BackedUpBanks.REJECTED;
import static io.assent.system.documentation.BackedUpBanks.USAGE;
import static io.assent.system.documentation.BackedUpBanks.example;
import static io.assent.system.documentation.BackedUpBanks.urlOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.documentation.BackedUpBanks.Backup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Follows the page on database backups for three banks under load, each on a PostgreSQL server of its own. */
@FullTierTest
@Tag(FullTierPart.PAGES)
class PostgresBackupsIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private BackedUpBanks banks;

    @Test
    void threeServersRecoverToAMarkOfTheToolAndToOneOfTheReleasedScript() throws IOException, SQLException {
        banks = new BackedUpBanks(List.of("shop", "stock", "wallet"), List.of(), directory);
        banks.start();
        banks.takeBaseBackups();
        assertThatABrokenPauseLeavesNoBackup();
        assertThatAUserWithoutPrivilegesIsToldTheGrant();
        TransferLoad load = banks.startLoad();
        Backup plain = banks.setPlainMark(releasedScriptForThreeServers(), load);
        Backup mark = banks.setMark(load);
        load.awaitCommits();
        banks.stopAndAudit(load);
        assertThat(banks.run(example("databases marks"))).containsSubsequence(mark.name(), plain.name());
        banks.variables.put("MARK", mark.name());
        assertThat(banks.run(REJECTED, recover())).contains("is not recovering to " + mark.name());

        assertThatUnusableInputsAreRejected(plain);
        banks.restore(plain);
        assertThat(banks.run(REJECTED, "MARK=" + mark.name() + "; " + recover()))
                .contains("is not recovering to");
        banks.run(recover());
        assertThat(banks.violations(plain)).isEmpty();

        banks.restore(mark);
        assertThatAnOmittedServerIsNoticed();
        assertThat(banks.run(recover())).contains("Recovered to " + mark.name());
        assertThat(banks.violations(mark)).isEmpty();
        assertThat(banks.run(REJECTED, recover())).contains("has already completed its recovery");
        assertThat(banks.run("cat ../*/postgresql.auto.conf")).doesNotContain("recovery", "restore_command");
        assertThatLaterCommitsAreLostEverywhere();

        banks.restartBanks();
        banks.stopAndAudit(banks.startLoad());
    }

    /** The second server raises a setting after its base backup, at which PostgreSQL pauses the replay. */
    @Test
    void aReplayThatHasPausedBeforeTheMarkIsRejectedBeforeAnyServerChanges() throws IOException, SQLException {
        banks = new BackedUpBanks(List.of("shop", "stock"), List.of(), directory);
        banks.start();
        banks.killBanks();
        banks.takeBaseBackups();
        WalServer second = banks.postgres.getLast();
        raiseLockLimit(second);
        String mark = banks.runInPause(example("databases mark ") + " --request-timeout=60s");
        banks.restore(new Backup(mark.strip(), List.of()));

        String refusal = banks.run(REJECTED, recover());

        assertThat(banks.postgres.getFirst().query("SELECT pg_is_in_recovery()"))
                .isEqualTo("t");
        assertThat(refusal).contains("has paused its replay before");
        raiseLockLimit(second);
        assertThat(banks.run(recover())).contains("Recovered to");
    }

    @Test
    void aMarkNeedsAnArchiveWhichAStandbyDoesNotReplace() throws IOException, SQLException {
        banks = new BackedUpBanks(List.of("shop"), List.of(), directory);
        banks.start();
        banks.killBanks();
        BankDatabase database = banks.databases.getFirst();
        database.close();
        database.server().start();
        database.awaitUp();
        String mark = example("databases mark ");

        try (Connection _ = replicate(database, "walreceiver")) {
            assertThat(banks.run(USAGE, mark)).contains("does not archive its WAL");
            assertThat(banks.marks).isEmptyFile();
            try (Connection _ = replicate(database, "pg_receivewal")) {
                assertThat(banks.runInPause(mark).strip()).isSubstringOf(Files.readString(banks.marks));
            }
        }
    }

    private static Connection replicate(BankDatabase database, String application) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:%d/bank?user=bank&replication=database&assumeMinServerVersion=10&preferQueryMode=simple&ApplicationName=%s"
                        .formatted(database.server().url().getPort(), application));
    }

    private static void raiseLockLimit(WalServer server) throws IOException, SQLException {
        server.query("ALTER SYSTEM SET max_locks_per_transaction = 200");
        server.database.close();
        server.start();
        server.database.awaitUp();
    }

    private static String recover() throws IOException {
        return CodeBlocks.of(BackedUpBanks.PAGE).stream()
                .filter(code -> code.contains("databases recover"))
                .findFirst()
                .orElseThrow();
    }

    /** Repeats the script's command for PostgreSQL and omits that for MariaDB, so that a line has only the name. */
    private String releasedScriptForThreeServers() throws IOException {
        String urls = String.join(
                " ",
                banks.databases.stream().map(database -> database.clientUrl()).toList());
        return BackedUpBanks.releasedScript()
                .replaceAll("\n *mariadb [^'\n]*", "")
                .replace(
                        "psql -qX \"$BANK_A\" -c \"$1\" >/dev/null",
                        "for url in " + urls + "; do psql -qX $url -c \"$1\" >/dev/null; done");
    }

    /** A stand-in for the coordinator grants each pause, and then reports that it has not lasted. */
    private void assertThatABrokenPauseLeavesNoBackup() throws IOException {
        HttpServer coordinator = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        coordinator.createContext("/", exchange -> {
            byte[] body = "{\"id\": \"p1\", \"detail\": \"The limit has passed.\"}".getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(exchange.getRequestMethod().equals("POST") ? 201 : 409, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        coordinator.start();
        try {
            String option = " -e http://127.0.0.1:" + coordinator.getAddress().getPort();
            assertThat(banks.run(REJECTED, example("databases mark ") + option)).contains("it was not recorded");
            assertThat(banks.run(REJECTED, example("databases dump") + option)).contains("no dump was written");
        } finally {
            coordinator.stop(0);
        }
        assertThat(banks.marks).isEmptyFile();
        assertThat(banks.run("ls -A")).doesNotContain("monday", "partial");
    }

    private void assertThatAUserWithoutPrivilegesIsToldTheGrant() throws IOException, SQLException {
        WalServer server = banks.postgres.getFirst();
        server.query("CREATE ROLE marker LOGIN");
        String command = "assent databases mark --marks other.txt --request-timeout=60s --database "
                + server.database.clientUrl().replace("bank@", "marker@");

        String refusal = banks.run(USAGE, command);
        server.query(refusal.substring(refusal.indexOf("GRANT")));

        assertThat(banks.runInPause(command).strip())
                .isSubstringOf(Files.readString(banks.marks.resolveSibling("other.txt")));
    }

    private void assertThatUnusableInputsAreRejected(Backup plain) throws IOException {
        String prepare = "assent databases prepare-recovery %s --marks marks.txt --data-dir %s --wal-archive %s";
        String settings = banks.run("cat shop/base/postgresql.auto.conf");
        String unknown = plain.name().substring(0, plain.name().length() - 1);
        assertThat(banks.run(USAGE, prepare.formatted(unknown, "shop/base", "shop/wal")))
                .contains("is not in marks.txt");
        assertThat(banks.run(USAGE, prepare.formatted("$MARK", "../shop", "shop/wal")))
                .contains("a server has run on it");
        assertThat(banks.run(INVALID_BACKUP, prepare.formatted("$MARK", "shop/base", "stock/wal")))
                .contains("belong to different servers");
        String interruptedCopy = "cp -r shop/wal short; truncate -s 8M short/$(ls short | tail -n 1); ";
        assertThat(banks.run(INVALID_BACKUP, interruptedCopy + prepare.formatted("$MARK", "shop/base", "short")))
                .contains("do not reach the mark");
        assertThat(banks.run("cat shop/base/postgresql.auto.conf")).isEqualTo(settings);
        assertThat(banks.marks.resolveSibling("shop/base/recovery.signal")).doesNotExist();
    }

    private void assertThatAnOmittedServerIsNoticed() throws IOException, SQLException {
        String two = " --database " + urlOf(banks.databases.get(0)) + " --database " + urlOf(banks.databases.get(2));

        assertThat(banks.run(USAGE, recover() + two))
                .contains("The mark includes bank at 127.0.0.1:"
                        + banks.databases.get(1).server().url().getPort());

        for (WalServer server : banks.postgres) {
            assertThat(server.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
        }
    }

    private void assertThatLaterCommitsAreLostEverywhere() {
        assertThat(banks.lostCommits("shop")).isNotEmpty().allSatisfy(transaction -> {
            assertThat(transaction.required("others")).map(JsonNode::asString).containsExactly("LOST");
            assertThat(transaction.required("keptBy")).isEmpty();
        });
        String command = "assent lost-commits --participant shop";
        assertThat(banks.shell(command).output()).contains("lost everywhere").doesNotContain("KEPT");
        assertThat(banks.shell(command + " --database " + urlOf(banks.databases.getFirst()))
                        .output())
                .contains("=UNKNOWN")
                .doesNotContain("KEPT", "=LOST");
    }
}
