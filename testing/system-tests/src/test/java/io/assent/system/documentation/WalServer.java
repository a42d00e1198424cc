package io.assent.system.documentation;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Engine;
import io.assent.system.TestDatabases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** The PostgreSQL server of a bank, which archives its WAL as the page on database backups describes. */
final class WalServer {

    final BankDatabase database;
    final Path data;
    final Path backups;

    WalServer(String bank, Path directory) {
        database = BankDatabase.withServer(bank, Engine.POSTGRES, TestDatabases.SCRIPT, directory, List.of());
        data = directory.resolve(bank);
        backups = directory.resolve("backups").resolve(bank);
    }

    /** Starts the server, and returns immediately. */
    void start() throws IOException {
        Command.of("mkdir", "-p", "-m", "777", backups.resolve("wal").toString())
                .output();
        database.server()
                .start(adapt(CodeBlocks.containing(BackedUpBanks.PAGE, "archive_command"))
                        .lines()
                        .map(setting ->
                                "--" + setting.strip().replace(" = ", "=").replace("'", ""))
                        .toArray(String[]::new));
    }

    /** Creates a superuser that must present its password. */
    void createUser(String name, String password) throws IOException, SQLException {
        Path rules = data.resolve("pg_hba.conf");
        Files.writeString(rules, "host all " + name + " all md5\n" + Files.readString(rules));
        query("CREATE ROLE %s SUPERUSER LOGIN PASSWORD '%s'".formatted(name, password.replace("'", "''")));
        query("SELECT pg_reload_conf()");
    }

    /** Adapts an example for the server of "shop" to this server. */
    String adapt(String example) {
        return example.replace("/backups/shop", backups.toString())
                .replace("$PGDATA", data.toString())
                .replace(
                        "--host=db1.internal --port=5432",
                        "--no-sync -U bank -h 127.0.0.1 -p "
                                + database.server().url().getPort());
    }

    /** Runs a statement, and returns its first value or an empty string. */
    String query(String sql) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getString(1) : "";
        }
    }
}
