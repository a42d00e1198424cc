package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.report.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The system under measurement: a cluster, its participants and the client. */
public final class BenchmarkFixture implements AutoCloseable {

    private final Settings settings;
    private final CoordinatorCluster cluster;
    private final Participants participants;
    private final HttpCalls http;

    private BenchmarkFixture(Settings settings, ClusterSettings coordinators, Path directory) {
        this.settings = settings;
        Control control = new Control();
        this.http = new HttpCalls(settings.maxInFlight());
        this.participants = Participants.start(coordinators.pinning(), directory);
        this.cluster = CoordinatorCluster.start(coordinators, control, directory);
    }

    /**
     * Starts all processes. The coordinators may use all cores.
     *
     * @param directory an existing directory for data and logs
     */
    public static BenchmarkFixture start(
            Settings settings, ClusterSettings coordinators, Path directory, Report report) {
        report.progress("starting " + coordinators.nodes() + " coordinators");
        return new BenchmarkFixture(settings, coordinators, directory);
    }

    public Settings settings() {
        return settings;
    }

    public CoordinatorCluster cluster() {
        return cluster;
    }

    List<Participant> participants() {
        return participants.two();
    }

    /** Returns a workload of transactions with two no-op participants. */
    Workload transactions() {
        return new RestTransaction(http, cluster.urls(), participants());
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        participants.close();
        http.close();
    }
}
