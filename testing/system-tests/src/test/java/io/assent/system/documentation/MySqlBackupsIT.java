package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Engine;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Tests the backups of banks on PostgreSQL and on the MySQL in {@code assent.test.mysql}, which uses GTIDs. */
@FullTierTest
@Tag(FullTierPart.PAGES)
class MySqlBackupsIT extends DatabaseBackupsContract {

    private static final Path PROGRAMS = Path.of(System.getProperty("assent.test.mysql", "/usr"), "bin");

    @Override
    BinlogServer secondServer(Path directory) throws IOException {
        assertThat(PROGRAMS.resolve("mysqlbinlog"))
                .as("MySQL is required. CONTRIBUTING.md describes how to install it")
                .exists();
        return new MySql(initialize(directory), directory);
    }

    @Override
    int recoveries() {
        return 4;
    }

    private static BankDatabase initialize(Path directory) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                PROGRAMS.resolve("mysqld").toString(),
                "--no-defaults",
                "--user=" + System.getProperty("user.name"),
                "--innodb-redo-log-capacity=16M",
                "--datadir=" + directory.resolve(BinlogServer.BANK)));
        Path setup = Files.writeString(directory.resolve("setup.sql"), """
                CREATE DATABASE bank;
                CREATE USER bank;
                GRANT ALL ON *.* TO bank;
                """);
        List<String> initialization = new ArrayList<>(command);
        initialization.addAll(List.of("--initialize-insecure", "--init-file=" + setup));
        Command.of(initialization).output();

        int port = Ports.free();
        command.addAll(List.of("--bind-address=127.0.0.1", "--port=" + port, "--socket=mysql.sock", "--mysqlx=OFF"));
        command.addAll(List.of("--gtid-mode=ON", "--enforce-gtid-consistency", "--plugin-load-add=mysql_clone.so"));
        command.addAll(BinlogServer.LOG_OPTIONS);
        String address = "mysql://127.0.0.1:" + port + "/bank";
        return new BankDatabase(
                BinlogServer.BANK,
                Engine.MARIADB,
                "jdbc:" + address,
                new Server("mysql", URI.create(address), command, directory),
                List.of(
                        "--spring.profiles.active=mariadb",
                        "--spring.datasource.url=jdbc:" + address,
                        "--spring.datasource.username=bank"));
    }

    private static final class MySql extends BinlogServer {

        MySql(BankDatabase database, Path directory) {
            super(database, directory);
        }

        @Override
        void start() {
            database.server().start();
            database.awaitUp();
        }

        @Override
        void takeBaseBackup() throws SQLException {
            administer("CLONE LOCAL DATA DIRECTORY = '" + base + "'");
        }

        @Override
        List<String> bankProgram() {
            URL jar = com.mysql.cj.jdbc.Driver.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation();
            Path driver = Path.of(URI.create(jar.toString()));
            return TestJars.programWith(TestJars.bank(), List.of(driver));
        }

        @Override
        String adapt(String script) {
            return script.replaceAll(" --base-backup \\S+", "")
                    .replace("mariadb ", "mysql ")
                    .replace("SHOW MASTER STATUS", "SHOW BINARY LOG STATUS");
        }

        @Override
        Path programs() {
            return PROGRAMS;
        }
    }
}
