package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.peer.InProcessParticipants;
import io.assent.benchmarks.peer.RestAtServer;
import io.assent.benchmarks.peer.RestAtTransaction;
import io.assent.benchmarks.peer.SdkTransaction;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Assent and Narayana coordinators that share the same in-process participants. */
final class PeerFixture implements AutoCloseable {

    /** The CPU microseconds of the coordinators under load. */
    static final String CPU = "coordinators";

    /** Messages that the participants received. */
    static final String MESSAGES = "messages";

    private static final int CONNECTIONS = 512;

    private final CoordinatorCluster ours;
    private final RestAtServer theirs;
    private final InProcessParticipants participants = new InProcessParticipants();
    private final HttpCalls http = new HttpCalls(CONNECTIONS);
    private final Map<Approach, Workload> workloads;

    /** The coordinator and client to measure. */
    enum Approach {
        SDK("Assent by its SDK"),
        REST("Assent by plain REST"),
        REST_AT("Narayana REST-AT");

        private final String title;

        Approach(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }
    }

    /** Creates a fixture for coordinators that are already running. The caller stops them. */
    PeerFixture(CoordinatorCluster ours, RestAtServer theirs) throws IOException {
        this.ours = ours;
        this.theirs = theirs;
        List<Participant> two = Stream.of("one", "other")
                .map(id -> new Participant(id, participants.base().resolve(id)))
                .toList();
        workloads = Map.of(
                Approach.SDK, new SdkTransaction(ours.urls(), two),
                Approach.REST,
                        new RestTransaction(
                                http, ours.urls(), two, RestTransaction.TransactionOptions.twoPhase(Duration.ZERO)),
                Approach.REST_AT, new RestAtTransaction(http, theirs.url(), participants.base()));
    }

    /** Runs the callers for the given duration without measuring. */
    void warmUp(Approach approach, int callers, Duration time) {
        try (ClosedLoop loop = new ClosedLoop(workload(approach), callers, ClosedLoop.Observer.NONE)) {
            loop.runFor(time);
        }
    }

    /** Measures consecutive windows that together last the given duration. */
    List<Measured> windows(PeerFigures.Cell cell, int count, Duration time) {
        try (ClosedLoop loop = new ClosedLoop(workload(cell.approach()), cell.callers(), ClosedLoop.Observer.NONE)) {
            return Stream.generate(() -> loop.window(time.dividedBy(count), Probe.NONE))
                    .limit(count)
                    .toList();
        }
    }

    /** Starts the callers and measures one window. */
    Measured window(PeerFigures.Cell cell, Duration ramp, Duration time) {
        return ClosedLoop.run(
                workload(cell.approach()), cell.callers(), ramp, time, beginning -> figures(cell.approach()));
    }

    private Workload workload(Approach approach) {
        Workload workload = workloads.get(approach);
        if (workload == null) {
            throw new IllegalStateException("No workload is defined for" + approach);
        }
        return workload;
    }

    private Map<String, Double> figures(Approach approach) {
        Duration cpu = approach == Approach.REST_AT
                ? theirs.cpu()
                : ours.nodes().stream().map(CoordinatorNode::cpu).reduce(Duration.ZERO, Duration::plus);
        return Map.of(CPU, cpu.toNanos() / 1e3, MESSAGES, (double) participants.messages());
    }

    @Override
    public void close() throws IOException {
        participants.close();
        http.close();
    }
}
