package io.assent.cli.programs;

import io.assent.cli.database.Driver;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import io.assent.launcher.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** Finds a program of a database engine, and checks that it runs. */
public final class EnginePrograms {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private EnginePrograms() {}

    /** Returns a program of PostgreSQL. It prefers the major version's own, which Debian and Red Hat keep off the path. */
    public static String ofPostgres(String name, String majorVersion) {
        String program = Stream.of("/usr/lib/postgresql/" + majorVersion, "/usr/pgsql-" + majorVersion)
                .map(directory -> Path.of(directory, "bin", name))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElse(name);
        versionOf(program, "PostgreSQL " + majorVersion);
        return program;
    }

    /** Returns whichever of the two programs belongs to the engine. */
    public static String of(Driver engine, String ofMariaDb, String ofMySql) {
        if (engine == Driver.MARIADB) {
            versionOf(ofMariaDb, "MariaDB");
            return ofMariaDb;
        }
        if (versionOf(ofMySql, "MySQL").contains("MariaDB")) {
            throw new CommandException(
                    ExitCode.FAILED,
                    ofMySql + " belongs to MariaDB, but the server is MySQL. Put MySQL's programs first on the PATH.");
        }
        return ofMySql;
    }

    private static String versionOf(String program, String product) {
        Command.Result result =
                Command.of(program, "--version").timeout(TIMEOUT).run();
        if (!result.succeeded()) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "%s cannot be run (%s). Install the programs of %s, and put them on the PATH."
                            .formatted(program, Text.oneLine(result.output()), product));
        }
        return result.output();
    }
}
