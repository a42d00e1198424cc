package io.assent.benchmarks.peer;

import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Ports;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs Narayana's REST-AT coordinator as a child process. */
public final class NarayanaServer implements AutoCloseable {

    private final ChildProcess process;
    private final URI url;
    private final String journal;

    private NarayanaServer(ChildProcess process, URI url) {
        this.process = process;
        this.url = url;
        this.journal = process.readLine();
    }

    /**
     * Starts the coordinator on all cores and waits until it is ready.
     *
     * @param directory the directory for its data and log
     */
    public static NarayanaServer startRestAt(PeerProgram program, Pinning pinning, Path directory) {
        if (!program.exists()) {
            throw new IllegalStateException(
                    "Narayana's coordinator was not found in " + program.directory()
                            + ". Start the stage with testing/benchmarks/run to build it, which requires access to Maven Central.");
        }
        int port = Ports.free();
        List<String> arguments = List.of(directory.resolve("narayana").toString(), Integer.toString(port));
        List<String> command = pinning.on(pinning.all(), program.command("RestAtServer", arguments));
        return new NarayanaServer(
                new ChildProcess("narayana", command, directory).startPiped(),
                URI.create("http://127.0.0.1:" + port + "/tx/transaction-manager"));
    }

    /** Returns the URL of the coordinator's resource. */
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
