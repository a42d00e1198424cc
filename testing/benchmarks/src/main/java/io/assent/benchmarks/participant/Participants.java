package io.assent.benchmarks.participant;

import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.ChildProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A handle to the process that runs the no-op participants. */
public final class Participants implements AutoCloseable {

    private final ChildProcess process;
    private final URI base;

    private Participants(ChildProcess process, URI base) {
        this.process = process;
        this.base = base;
    }

    /** Starts the process on the generator's core. */
    public static Participants start(Pinning pinning, Path directory) {
        List<String> command = pinning.on(
                pinning.generator(),
                Java.main(List.of("-Xmx256m", "-XX:+UseSerialGC"), NoOpParticipant.class, List.of()));
        ChildProcess process = new ChildProcess("participants", command, directory).startPiped();
        return new Participants(process, URI.create("http://127.0.0.1:" + process.readLine()));
    }

    /** Returns two participants, each with its own endpoint. */
    public List<Participant> two() {
        return Stream.of("bank-0", "bank-1")
                .map(id -> new Participant(id, base.resolve("/participants/" + id)))
                .toList();
    }

    /** A participant's ID and endpoint. */
    public record Participant(String id, URI endpoint) {}

    @Override
    public void close() {
        process.close();
    }
}
