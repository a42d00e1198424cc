package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.peer.InProcessParticipants;
import io.assent.benchmarks.peer.NarayanaServer;
import io.assent.benchmarks.peer.RestAtTransaction;
import io.assent.benchmarks.peer.SdkTransaction;
import io.assent.benchmarks.process.CoordinatorCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Assent and Narayana coordinators that share the same in-process participants. */
final class PeerFixture implements AutoCloseable {

    /** The CPU microseconds of the coordinators under load. */
    static final String CPU = "coordinators";

    private final CoordinatorCluster ours;
    private final @Nullable CoordinatorCluster baseline;
    private final NarayanaServer theirs;
    private final InProcessParticipants participants = new InProcessParticipants();
    private final HttpCalls http = new HttpCalls(Settings.MAX_CALLERS);
    private final Map<Approach, Workload> workloads = new EnumMap<>(Approach.class);

    /** The coordinator and client to measure. */
    enum Approach {
        SDK("Assent, SDK"),
        REST("Assent, plain REST"),
        BASELINE_SDK("Baseline, SDK"),
        BASELINE_REST("Baseline, plain REST"),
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
    PeerFixture(CoordinatorCluster ours, @Nullable CoordinatorCluster baseline, NarayanaServer theirs)
            throws IOException {
        this.baseline = baseline;
        this.ours = ours;
        this.theirs = theirs;
        List<Participant> two = participants.two();
        workloads.put(Approach.SDK, new SdkTransaction(ours.urls(), two));
        workloads.put(Approach.REST, new RestTransaction(http, ours.urls(), two));
        workloads.put(Approach.REST_AT, new RestAtTransaction(http, theirs.url(), participants.base()));
        if (baseline != null) {
            workloads.put(Approach.BASELINE_SDK, new SdkTransaction(baseline.urls(), two));
            workloads.put(Approach.BASELINE_REST, new RestTransaction(http, baseline.urls(), two));
        }
    }

    boolean has(Approach approach) {
        return workloads.containsKey(approach);
    }

    /** Runs the callers for the given duration without measuring. */
    void warmUp(Approach approach, int callers, Duration time) {
        ClosedLoop.warmUp(workload(approach), callers, time);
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
        return ClosedLoop.run(workload(cell.approach()), cell.callers(), ramp, time, () -> figures(cell.approach()));
    }

    private Workload workload(Approach approach) {
        Workload workload = workloads.get(approach);
        if (workload == null) {
            throw new IllegalStateException("No workload is defined for " + approach);
        }
        return workload;
    }

    private Map<String, Double> figures(Approach approach) {
        Duration cpu = switch (approach) {
            case SDK, REST -> ours.cpu();
            case BASELINE_SDK, BASELINE_REST -> Objects.requireNonNull(baseline).cpu();
            case REST_AT -> theirs.cpu();
        };
        return Map.of(CPU, cpu.toNanos() / 1e3);
    }

    @Override
    public void close() throws IOException {
        participants.close();
        http.close();
    }
}
