package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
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
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.report.Report;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The system under measurement: a cluster, its participants and the client. */
public final class BenchmarkFixture implements AutoCloseable {

    private static final int WARM_UP_CALLERS = 64;
    private static final Duration TO_SETTLE = Duration.ofSeconds(2);

    private final Settings settings;
    private final Control control;
    private final CoordinatorCluster cluster;
    private final Participants participants;
    private final HttpCalls http;

    private BenchmarkFixture(Settings settings, ClusterSettings coordinators, Path directory) {
        this.settings = settings;
        this.control = new Control();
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

    /** Runs the warm-up load. */
    public void warmUp(Report report) {
        report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
        ClosedLoop.warmUp(transactions(), WARM_UP_CALLERS, settings.warmUp());
    }

    public Settings settings() {
        return settings;
    }

    /** Returns the client for control requests. */
    public Control control() {
        return control;
    }

    public CoordinatorCluster cluster() {
        return cluster;
    }

    /** Returns the load generator's HTTP client. */
    public HttpCalls http() {
        return http;
    }

    List<Participant> participants() {
        return participants(2, ResponseMode.PROMPT);
    }

    /** Returns the given number of no-op participants. */
    public List<Participant> participants(int count, ResponseMode responseMode) {
        return participants.named(count, responseMode);
    }

    /** Returns a workload of transactions with two no-op participants. */
    Workload transactions() {
        return transactions(Duration.ZERO);
    }

    /** Returns a workload that retries for the given duration when there is no leader. */
    public Workload transactions(Duration retryTimeout) {
        return transactions(participants(), TransactionOptions.twoPhase(retryTimeout));
    }

    /** Returns a workload that uses the given protocol and waits for both participants. */
    Workload transactions(ProtocolVariant variant) {
        ResponseMode responseMode = variant.votesDirectly() ? ResponseMode.DIRECT : ResponseMode.PROMPT;
        return transactions(participants(2, responseMode), new TransactionOptions(variant, 2, Duration.ZERO));
    }

    /** Returns a workload whose transactions use adjacent participants in the list. */
    public Workload transactions(List<Participant> among, TransactionOptions options) {
        return new RestTransaction(http, cluster.urls(), among, options);
    }

    /** Returns a probe for the cost counters. */
    Probe probe() {
        return new CostProbe(cluster, participants);
    }

    /** Returns the leader's live heap size after idle connections are closed. */
    public long settledBytes() {
        http.closeIdle();
        Polling.pause(TO_SETTLE);
        return Java.liveBytes(cluster.leader().pid());
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        participants.close();
        http.close();
    }
}
