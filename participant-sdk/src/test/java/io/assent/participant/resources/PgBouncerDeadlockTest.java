package io.assent.participant.resources;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Ports;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@link DeadlockContract} through PgBouncer in transaction mode, with the pool size that the manual asks for.
 */
@SystemTest
class PgBouncerDeadlockTest extends DeadlockContract {

    private static final Path PROGRAM = Path.of("/usr/sbin/pgbouncer");

    /** The larger of the two pools for branches, and its four additional connections. */
    private static final int POOL_SIZE = 10 + 4;

    @TempDir
    private static Path directory;

    @AutoClose
    private ChildProcess pooler;

    private int port;

    @Override
    String newDatabase() {
        assumeTrue(Files.isExecutable(PROGRAM), "PgBouncer is not installed");
        URI database = URI.create(DatabaseServer.postgres().newDatabase().substring("jdbc:".length()));
        if (pooler == null) {
            startPooler(database.getPort());
        }
        return "jdbc:postgresql://127.0.0.1:" + port + database.getPath() + "?prepareThreshold=0";
    }

    private void startPooler(int serverPort) {
        port = Ports.free();
        Path settings = directory.resolve("pgbouncer.ini");
        try {
            Files.writeString(
                    settings, """
                    [databases]
                    * = host=127.0.0.1 port=%d user=%s password='%s'
                    [pgbouncer]
                    listen_addr = 127.0.0.1
                    listen_port = %d
                    unix_socket_dir =
                    auth_type = any
                    pool_mode = transaction
                    default_pool_size = %d
                    server_round_robin = 1
                    max_client_conn = 200
                    ignore_startup_parameters = extra_float_digits
                    """.formatted(serverPort, DatabaseServer.USER, DatabaseServer.PASSWORD, port, POOL_SIZE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> command = new ArrayList<>(List.of(PROGRAM.toString(), settings.toString()));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add(1, "--user=nobody");
        }
        pooler = new ChildProcess("pgbouncer", command, directory);
        pooler.start();
        pooler.awaitReady(Duration.ofMinutes(1), () -> Ports.isOpen("127.0.0.1", port));
    }
}
