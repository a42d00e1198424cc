package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Seata's server as a child process, and the banks that use it. The project {@code peers/seata} builds both. */
public final class Seata implements AutoCloseable {

    /** The output directory of that project. */
    private static final Path BUILD = Path.of("testing/benchmarks/target/seata");

    private static final Duration START = Duration.ofMinutes(3);

    private final Server server;

    /** Starts the server with its file store, which syncs each change before it responds, and waits for it. */
    public Seata(Pinning pinning, Path directory) {
        URI url = Ports.freeUrl();
        List<String> arguments = List.of(directory.resolve("seata").toString(), "" + url.getPort(), "" + Ports.free());
        List<String> command = new PeerProgram(BUILD.resolve("server")).command("SeataServer", arguments);
        server = new Server("seata", url, pinning.on(pinning.all(), command), directory);
        server.start();
        server.awaitReady(START, () -> Ports.isOpen(url.getHost(), url.getPort()));
    }

    /**
     * Adds Seata's client to a bank without the SDK.
     *
     * @param mode {@code XA} or {@code AT}
     */
    public BankProgram addTo(BankProgram bank, String mode) {
        return bank.with(
                List.of(BUILD.resolve("client/classes"), BUILD.resolve("client/lib/*")),
                List.of(
                        "-Dseata.mode=" + mode,
                        "-Dservice.default.grouplist=" + server.url().getAuthority(),
                        "-Dspring.sql.init.schema-locations=classpath:schema.sql,classpath:undo-log.sql",
                        // By default, the client logs several lines for each transaction.
                        "-Dlogging.level.io.seata=WARN"));
    }

    /** Returns the CPU time of the server. */
    public Duration cpu() {
        return server.cpu();
    }

    @Override
    public void close() {
        server.close();
    }
}
