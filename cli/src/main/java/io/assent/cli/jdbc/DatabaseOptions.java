package io.assent.cli.jdbc;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.PostgresDefaults;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the services' databases, and with which a command connects to them. */
public final class DatabaseOptions {

    @Option(
            names = "--database",
            paramLabel = "URL",
            description =
                    "The URL of a primary PostgreSQL, MySQL or MariaDB database, as for assent dev. The option can"
                            + " be repeated. Default: the URLs in ASSENT_DATABASE_URL, separated by spaces, which keeps"
                            + " passwords off the command line.")
    List<String> databases = new ArrayList<>();

    /** Exists only to bind the variable. */
    @Option(names = "--default-databases", hidden = true, defaultValue = "${env:ASSENT_DATABASE_URL}")
    @Nullable
    String defaultDatabases;

    @Option(
            names = "--driver",
            paramLabel = "JAR",
            description = "A jar with the JDBC driver or a plug-in. The option can be repeated."
                    + " Default: the driver in assent-resolver.jar.")
    List<Path> drivers = new ArrayList<>();

    @Mixin
    final PostgresDefaults defaults = new PostgresDefaults();

    /** Returns at least one URL. */
    public List<DatabaseUrl> urls() {
        if (!databases.isEmpty()) {
            return databases.stream().map(this::parse).toList();
        }
        if (defaultDatabases == null || defaultDatabases.isBlank()) {
            throw new CommandException(ExitCode.USAGE, "Name the database in --database or ASSENT_DATABASE_URL.");
        }
        // The password in a JDBC URL may contain a space.
        return Stream.of(defaultDatabases.split("(?<=\\S)\\s+(?=[\\w:+]+://)", -1))
                .map(this::parse)
                .toList();
    }

    private DatabaseUrl parse(String url) {
        try {
            return DatabaseUrl.parse(url.strip(), defaults);
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.USAGE, "The database URL " + e.getMessage());
        }
    }

    /** Returns an empty group of sessions, whose timeout limits each connection attempt and each response. */
    public SessionGroup sessions(Duration timeout) {
        return new SessionGroup(drivers, timeout);
    }
}
