package io.assent.participant.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** MySQL, from the directory that the system property {@code assent.test.mysql} names, or else from the PATH. */
final class MySqlServer extends DatabaseServer {

    private static final Duration START = Duration.ofMinutes(2);
    private static @Nullable MySqlServer shared;

    private final int port = Ports.free();
    private final Path folder;
    private final ChildProcess server;

    private MySqlServer() throws IOException {
        String home = System.getProperty("assent.test.mysql");
        String program =
                home == null ? "mysqld" : Path.of(home, "bin", "mysqld").toString();
        assertThat(Command.of(program, "--no-defaults", "--version").run().output())
                .as("MySQL is required. CONTRIBUTING.md describes how to install it")
                .doesNotContain("MariaDB");
        folder = Files.createTempDirectory("assent-mysql");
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
        server = new ChildProcess(
                "mysql", Stream.concat(common.stream(), network.stream()).toList(), folder);
        start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::remove));
        administer("CREATE USER " + USER + "@'%' IDENTIFIED BY '" + PASSWORD + "'");
        administer("GRANT XA_RECOVER_ADMIN ON *.* TO " + USER + "@'%'");
    }

    static synchronized MySqlServer shared() {
        if (shared == null) {
            try {
                shared = new MySqlServer();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return shared;
    }

    private void start() {
        server.start();
        server.awaitReady(START, () -> {
            try (Connection connection = administrator()) {
                return connection.isValid(5);
            } catch (SQLException e) {
                return false;
            }
        });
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

    @Override
    public void crash() {
        server.kill();
        start();
    }

    private void remove() {
        server.kill();
        FileSystemUtils.deleteRecursively(folder.toFile());
    }
}
