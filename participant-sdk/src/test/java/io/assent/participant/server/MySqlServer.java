package io.assent.participant.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** MySQL, from the directory that the system property {@code assent.test.mysql} names, or else from the PATH. */
final class MySqlServer extends InstalledServer {

    private static @Nullable MySqlServer shared;

    MySqlServer(String... options) {
        super("mysql", (folder, port) -> initialize(folder, port, options));
        administer("CREATE USER " + USER + "@'%' IDENTIFIED BY '" + PASSWORD + "'");
        administer("GRANT XA_RECOVER_ADMIN, PROCESS ON *.* TO " + USER + "@'%'");
        administer("GRANT SELECT ON performance_schema.* TO " + USER + "@'%'");
    }

    static synchronized MySqlServer shared() {
        if (shared == null) {
            shared = new MySqlServer();
        }
        return shared;
    }

    private static List<String> initialize(Path folder, int port, String... options) {
        String home = System.getProperty("assent.test.mysql");
        String program =
                home == null ? "mysqld" : Path.of(home, "bin", "mysqld").toString();
        assertThat(Command.of(program, "--no-defaults", "--version").run().output())
                .as("MySQL is required. CONTRIBUTING.md describes how to install it")
                .doesNotContain("MariaDB");
        List<String> common = List.of(
                program,
                "--no-defaults",
                "--user=" + System.getProperty("user.name"),
                "--datadir=" + folder.resolve("data"));
        Command.Result initialized = Command.of(Stream.concat(common.stream(), Stream.of("--initialize-insecure"))
                        .toArray(String[]::new))
                .run();
        assertThat(initialized.succeeded()).as(initialized.output()).isTrue();
        List<String> network =
                List.of("--bind-address=127.0.0.1", "--port=" + port, "--socket=mysql.sock", "--mysqlx=OFF");
        return Stream.of(common, network, List.of(options))
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public String url(String database) {
        return "jdbc:mysql://127.0.0.1:" + port + "/" + database;
    }

    @Override
    List<String> create(String database) {
        return List.of("CREATE DATABASE " + database, "GRANT ALL ON " + database + ".* TO " + USER + "@'%'");
    }

    @Override
    Connection administrator() throws SQLException {
        return DriverManager.getConnection(url(""), "root", "");
    }

    @Override
    String sessionId() {
        return "SELECT CONNECTION_ID()";
    }

    @Override
    String endSession(long id) {
        return "KILL CONNECTION " + id;
    }
}
