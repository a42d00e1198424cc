package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.process.ProcessTree;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The database of one bank, either a separate server or embedded in the bank. */
public final class BankDatabase implements AutoCloseable {

    private static final String SCRIPT = Path.of("sample-bank", "database").toString();
    private static final Duration START = Duration.ofMinutes(1);

    private final Engine engine;
    private final String url;
    private final @Nullable ChildProcess server;

    private BankDatabase(Engine engine, String url, @Nullable ChildProcess server) {
        this.engine = engine;
        this.url = url;
        this.server = server;
    }

    /**
     * Returns why a server of this engine cannot run here, or empty if it can.
     *
     * @param directory the intended data directory
     */
    public static Optional<String> unavailableReason(Engine engine, Path directory) {
        return engine == Engine.H2
                ? Optional.empty()
                : Command.of(SCRIPT, engine.profile(), "--check", directory.toString())
                        .outputIfFailed();
    }

    /**
     * Starts the server, if the engine has one, and waits until it accepts connections.
     *
     * @param bank the bank's name, also used for its files in the directory
     */
    public static BankDatabase start(Engine engine, String bank, Pinning pinning, Path directory) {
        Path data = directory.toAbsolutePath().resolve(bank);
        if (engine == Engine.H2) {
            return new BankDatabase(engine, "jdbc:h2:file:" + data + ";WRITE_DELAY=0", null);
        }
        int port = Ports.free();
        ChildProcess server = new ChildProcess(
                bank + "-database",
                pinning.on(pinning.all(), List.of(SCRIPT, engine.profile(), data.toString(), Integer.toString(port))),
                directory);
        server.start();
        server.awaitReady(START, () -> Ports.isOpen("127.0.0.1", port));
        String protocol = engine == Engine.POSTGRES ? "postgresql" : engine.profile();
        return new BankDatabase(engine, "jdbc:" + protocol + "://127.0.0.1:" + port + "/bank", server);
    }

    /** Returns the JDBC URL. The user is "bank", without a password. */
    String url() {
        return url;
    }

    /** Returns whether the database is embedded, so that no other process can open it. */
    boolean isHeldOpen() {
        return server == null;
    }

    /** Returns the arguments that configure a bank to use this database. */
    List<String> settings() {
        List<String> settings = new ArrayList<>(List.of("--spring.datasource.url=" + url));
        if (server != null) {
            settings.add("--spring.profiles.active=" + engine.profile());
            settings.add("--spring.datasource.username=bank");
        }
        return settings;
    }

    /** Returns the CPU time of all server processes, or zero for an embedded database. */
    public Duration cpu() {
        return server == null ? Duration.ZERO : ProcessTree.cpu(server.pid());
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
