package io.assent.cli.jdbc;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.PostgresDefaults;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options with which a command connects to a participant's database. */
public final class DatabaseOptions {

    @Option(
            names = "--table-schema",
            paramLabel = "SCHEMA",
            description = "The schema of the participant's tables. Default: that of the connection.")
    @Nullable
    String schema;

    @Option(
            names = "--driver",
            paramLabel = "JAR",
            description = "A jar with the JDBC driver or a plug-in. The option can be repeated."
                    + " Default: the driver in assent-resolver.jar.")
    List<Path> drivers = new ArrayList<>();

    @Mixin
    final PostgresDefaults defaults = new PostgresDefaults();

    /** Parses the value of {@code --database}, which is null if it is missing. */
    public DatabaseUrl parse(@Nullable String url) {
        if (url == null) {
            throw new CommandException(ExitCode.USAGE, "Name the database in --database or ASSENT_DATABASE_URL.");
        }
        try {
            return DatabaseUrl.parse(url, defaults);
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.USAGE, "The database URL " + e.getMessage());
        }
    }

    /** Opens a session, whose timeout limits the connection attempt and each response. */
    public Session connect(DatabaseUrl url, Duration timeout) throws SQLException {
        return new Session(url, DriverLoader.connect(url, drivers, timeout), schema);
    }
}
