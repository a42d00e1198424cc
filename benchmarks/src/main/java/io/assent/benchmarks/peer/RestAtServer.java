package io.assent.benchmarks.peer;

import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Ports;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs Narayana's REST-AT coordinator as a child process, for the benchmark that compares it with Assent. */
public final class RestAtServer implements AutoCloseable {

    private final ChildProcess process;
    private final URI url;
    private final String journal;

    private RestAtServer(ChildProcess process, int port) {
        this.process = process;
        this.url = URI.create("http://127.0.0.1:" + port + "/tx/transaction-manager");
        this.journal = process.readLine();
    }

    /**
     * Starts the process on all cores and waits until it is ready.
     *
     * @param directory the directory for its data and log
     */
    public static RestAtServer start(PeerProgram program, Pinning pinning, Path directory) {
        int port = Ports.free();
        List<String> arguments = List.of(directory.resolve("rest-at").toString(), Integer.toString(port));
        List<String> command = pinning.on(pinning.all(), program.command("RestAtServer", arguments));
        return new RestAtServer(new ChildProcess("narayana-rest-at", command, directory).startPiped(), port);
    }

    /** Returns the URL for beginning transactions. */
    public URI url() {
        return url;
    }

    /** Returns the journal's I/O mode: libaio or NIO. */
    public String journal() {
        return journal;
    }

    /** Returns the CPU time of the process. */
    public Duration cpu() {
        return process.cpu();
    }

    @Override
    public void close() {
        process.close();
    }
}
