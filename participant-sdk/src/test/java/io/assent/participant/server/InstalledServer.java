package io.assent.participant.server;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.springframework.util.FileSystemUtils;

/** A server whose programs are installed on this machine, run by the script that the sample's banks use too. */
abstract class InstalledServer extends DatabaseServer {

    private static final Path SCRIPT = Path.of("..", "sample-bank", "database").toAbsolutePath();

    private static final Duration START = Duration.ofMinutes(2);

    final int port = Ports.free();

    private final Path folder;
    private final ChildProcess server;

    /** Starts the server. If it is not installed, the test is skipped with a message that names the package. */
    InstalledServer(String engine) {
        try {
            // The server may run as a different user than the tests.
            folder = Files.createTempDirectory("assent-" + engine);
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Command.Result check = Command.of(SCRIPT.toString(), engine, "--check", folder.toString())
                .run();
        assumeTrue(check.succeeded(), check.output());
        server = new ChildProcess(
                engine,
                List.of(SCRIPT.toString(), engine, folder.resolve("data").toString(), Integer.toString(port)),
                folder);
        start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::remove));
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
    public final void crash() {
        server.kill();
        start();
    }

    private void remove() {
        server.kill();
        FileSystemUtils.deleteRecursively(folder.toFile());
    }
}
