package io.assent.benchmarks.participant;

import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.ChildProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** A handle to the process that runs the no-op participants. */
public final class Participants implements AutoCloseable {

    private final ChildProcess process;
    private final Control control;
    private final URI base;

    private Participants(ChildProcess process, Control control, URI base) {
        this.process = process;
        this.control = control;
        this.base = base;
    }

    /** Starts the process on the generator's core. */
    public static Participants start(Pinning pinning, Control control, Path directory) {
        List<String> command = pinning.on(
                pinning.generator(),
                Java.main(List.of("-Xmx256m", "-XX:+UseSerialGC"), NoOpParticipant.class, List.of()));
        ChildProcess process = new ChildProcess("participants", command, directory).startPiped();
        return new Participants(process, control, URI.create("http://127.0.0.1:" + process.readLine()));
    }

    /** Returns the given number of participants, each with its own endpoint. */
    public List<Participant> named(int count, ResponseMode responseMode) {
        return IntStream.range(0, count)
                .mapToObj(n -> "bank-" + n)
                .map(id -> new Participant(id, base.resolve(responseMode.path() + "/" + id)))
                .toList();
    }

    /** A participant's ID and endpoint. */
    public record Participant(String id, URI endpoint) {}

    /** Returns the counts received so far, or zeros if the process does not respond. */
    public Received received() {
        return control.get(base.resolve(NoOpParticipant.COUNTS), Received.class).orElse(new Received(0, 0));
    }

    /** The number of requests and of the messages in them. */
    public record Received(long requests, long messages) {}

    @Override
    public void close() {
        process.close();
    }
}
