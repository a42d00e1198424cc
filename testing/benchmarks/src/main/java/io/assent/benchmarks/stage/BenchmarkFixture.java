package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.ProtocolVariant;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.RestTransaction.TransactionOptions;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.report.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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
        this.participants = Participants.start(coordinators.pinning(), control, directory);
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
        return participants(2, ResponseMode.PROMPT);
    }

    /** Returns the given number of no-op participants. */
    private List<Participant> participants(int count, ResponseMode responseMode) {
        return participants.named(count, responseMode);
    }

    /** Returns a workload of transactions with two no-op participants. */
    Workload transactions() {
        return transactions(participants(), TransactionOptions.twoPhase(Duration.ZERO));
    }

    /** Returns a workload that uses the given protocol and waits for both participants. */
    Workload transactions(ProtocolVariant variant) {
        ResponseMode responseMode = variant.votesDirectly() ? ResponseMode.DIRECT : ResponseMode.PROMPT;
        return transactions(participants(2, responseMode), new TransactionOptions(variant, 2, Duration.ZERO));
    }

    /** Returns a workload whose transactions use adjacent participants in the list. */
    private Workload transactions(List<Participant> among, TransactionOptions options) {
        return new RestTransaction(http, cluster.urls(), among, options);
    }

    /** Returns a probe for the cost counters. */
    Probe probe() {
        return new CostProbe(cluster, participants);
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        participants.close();
        http.close();
    }
}
