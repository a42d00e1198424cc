package io.assent.system.documentation;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** The MariaDB or MySQL server of bank-b, with a binary log and a physical base backup. */
abstract class BinlogServer {

    static final String BANK = "bank-b";
    static final List<String> LOG_OPTIONS = List.of("--log-bin=binlog", "--server-id=1", "--sync-binlog=1");

    final BankDatabase database;
    final Path data;
    final Path base;

    BinlogServer(BankDatabase database, Path directory) {
        this.database = database;
        this.data = directory.resolve(BANK);
        this.base = directory.resolve("backups").resolve(BANK).resolve("base");
    }

    /** Starts the server, and waits until the bank can connect. */
    abstract void start();

    /** Writes the base backup to {@link #base}. */
    abstract void takeBaseBackup() throws SQLException;

    /** Returns the JVM's arguments for a bank that has this server's driver. */
    abstract List<String> bankProgram();

    /** Adapts a command for MariaDB to this engine. */
    abstract String adapt(String script);

    /** Returns the directory of the client programs. */
    abstract Path programs();

    final int port() {
        return database.server().url().getPort();
    }

    final Path writeOptionFile() throws IOException {
        return Files.writeString(
                data.resolveSibling(BANK + ".cnf"), "[client]\nhost=127.0.0.1\nport=" + port() + "\nuser=root\n");
    }

    final Connection connectAsRoot() throws SQLException {
        return DriverManager.getConnection(database.url().replaceFirst("/bank$", "/"), "root", "");
    }

    final void administer(String... statements) throws SQLException {
        try (Connection connection = connectAsRoot();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** Kills the server, and archives its binary logs beside the base backup. */
    final void killAndArchive() throws IOException {
        database.server().kill();
        Path archive = Files.createDirectory(base.resolveSibling("binlog"));
        Command.of("sh", "-c", "cp binlog.0* \"$0\"", archive.toString())
                .in(data)
                .output();
    }

    /** Replaces the server's data with the base backup, and starts it. */
    final void restoreBaseBackup() throws IOException {
        database.server().kill();
        Directories.delete(data);
        Command.of("cp", "-a", base.toString(), data.toString()).output();
        start();
    }
}
