package io.assent.cli.dev;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The variables with which PostgreSQL's clients complete a URL. The options exist only to bind them. */
final class PostgresDefaults {

    @Option(names = "--pg-host", hidden = true, defaultValue = "${env:PGHOST}")
    @Nullable
    String host;

    @Option(names = "--pg-port", hidden = true, defaultValue = "${env:PGPORT}")
    @Nullable
    String port;

    @Option(names = "--pg-user", hidden = true, defaultValue = "${env:PGUSER}")
    @Nullable
    String user;

    @Option(names = "--pg-password", hidden = true, defaultValue = "${env:PGPASSWORD}")
    @Nullable
    String password;
}
