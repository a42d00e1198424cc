package io.assent.bank.demo;

import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The database of one bank.
 *
 * @param bank name of the bank
 * @param url as JDBC wants it
 * @param server the server behind which it is, or null when it is in files that the bank opens itself
 * @param settings what the bank is told about it
 */
record BankDatabase(
        String bank, Engine engine, String url, @Nullable Server server, List<String> settings) {

    private static final String USER = "bank";

    /** A database in files below this folder. */
    static BankDatabase inFiles(String bank, Path folder) {
        return new BankDatabase(
                bank,
                Engine.H2,
                "jdbc:h2:file:" + folder.resolve("bank").toAbsolutePath() + ";IFEXISTS=TRUE",
                null,
                List.of("--bank.data-dir=" + folder));
    }

    /**
     * A database behind a server of its own, which is not started yet.
     *
     * @param program the script sample-bank/database
     * @param directory where the server's folder and its log go
     */
    static BankDatabase behindServer(String bank, Engine engine, Path program, Path directory, int port) {
        String address = (engine == Engine.POSTGRES ? "postgresql" : "mariadb") + "://127.0.0.1:" + port + "/bank";
        Server server = new Server(
                bank + "-" + engine,
                URI.create(address),
                List.of(
                        program.toString(),
                        engine.toString(),
                        directory.resolve(bank).toString(),
                        Integer.toString(port)),
                directory);
        String url = "jdbc:" + address;
        return new BankDatabase(
                bank,
                engine,
                url,
                server,
                List.of(
                        "--spring.profiles.active=" + engine,
                        "--spring.datasource.url=" + url,
                        "--spring.datasource.username=" + USER));
    }

    /** A connection to it. Of files, nobody else may have them open. */
    Connection connect() throws SQLException {
        return DriverManager.getConnection(url, USER, "");
    }

    /**
     * Waits until the server answers; files always do.
     *
     * @throws DemoException when it has ended, or needs longer
     */
    void awaitUp(Duration atMost) {
        if (server != null) {
            server.awaitReady(atMost, this::isUp);
        }
    }

    /** Whether the bank can work with it now. */
    boolean isUp() {
        if (server == null) {
            return true;
        }
        try (Connection connection = connect()) {
            return connection.isValid(1);
        } catch (SQLException e) {
            return false;
        }
    }
}
