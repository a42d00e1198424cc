package io.assent.cli.jdbc;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option of the commands that read a participant's {@code assent_} tables. */
public final class TableSchemaOption {

    @Option(
            names = "--table-schema",
            paramLabel = "SCHEMA",
            description = "The schema of the participant's tables. Default: that of the connection.")
    @Nullable
    String schema;

    public @Nullable String schema() {
        return schema;
    }
}
