package io.assent.participant.server;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.h2.tools.Server;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** An H2 server in a separate process. The first user that connects to a database owns it. */
final class H2Server extends DatabaseServer {

    private static final Duration START = Duration.ofMinutes(2);

    private static @Nullable H2Server shared;

    private final Path folder;
    private final int port = Ports.free();
    private final ChildProcess server;

    private H2Server() throws IOException {
        folder = Files.createTempDirectory("assent-h2");
        List<String> program = new ArrayList<>(List.of("-Dh2.bindAddress=127.0.0.1"));
        program.addAll(Jvm.mainClass(Server.class));
        List<String> arguments =
                List.of("-tcp", "-tcpPort", Integer.toString(port), "-ifNotExists", "-baseDir", folder.toString());
        server = new ChildProcess("h2", Jvm.command(program, arguments), folder);
        start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::remove));
    }

    static synchronized H2Server shared() {
        if (shared == null) {
            try {
                shared = new H2Server();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return shared;
    }

    private void start() {
        server.start();
        server.awaitReady(START, () -> Ports.isOpen("127.0.0.1", port));
    }

    @Override
    public String url(String database) {
        return "jdbc:h2:tcp://127.0.0.1:" + port + "/./" + database + ";LOCK_TIMEOUT=2000";
    }

    @Override
    List<String> create(String database) {
        return List.of();
    }

    @Override
    Connection administrator() throws SQLException {
        return DriverManager.getConnection(url("administration"), USER, PASSWORD);
    }

    /** Sessions are numbered in each database. */
    @Override
    public void endSession(Connection connection) throws SQLException {
        String database = connection.getMetaData().getURL();
        try (Connection other = connect(database);
                Statement query = connection.createStatement();
                ResultSet id = query.executeQuery(sessionId());
                Statement end = other.createStatement()) {
            id.next();
            end.execute(endSession(id.getLong(1)));
        }
    }

    @Override
    String sessionId() {
        return "SELECT SESSION_ID()";
    }

    @Override
    String endSession(long id) {
        return "CALL ABORT_SESSION(" + id + ")";
    }

    @Override
    public void crash() {
        server.kill();
        start();
    }

    private void remove() {
        server.kill();
        FileSystemUtils.deleteRecursively(folder.toFile());
    }
}
