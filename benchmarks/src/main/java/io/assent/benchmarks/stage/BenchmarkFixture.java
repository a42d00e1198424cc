package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.ProtocolVariant;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.RestTransaction.Terms;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Manner;
import io.assent.benchmarks.participant.Participants;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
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
    private final Pinning pinning;
    private final Control control;
    private final Path directory;
    private final CoordinatorCluster cluster;
    private final Participants participants;
    private final HttpCalls http;

    private BenchmarkFixture(Settings settings, ClusterSettings coordinators, Path directory) {
        this.settings = settings;
        this.pinning = coordinators.pinning();
        this.directory = directory;
        this.control = new Control();
        this.http = new HttpCalls(settings.maxInFlight());
        this.participants = Participants.start(pinning, control, directory);
        this.cluster = CoordinatorCluster.start(coordinators, control, directory);
    }

    /**
     * Starts everything; coordinators may use all cores.
     *
     * @param directory for data and logs, which must exist
     */
    public static BenchmarkFixture start(
            Settings settings, ClusterSettings coordinators, Path directory, Report report) {
        report.progress("starting " + coordinators.nodes() + " coordinators");
        return new BenchmarkFixture(settings, coordinators, directory);
    }

    /** Lets the cluster become warm under load. */
    public void warmUp(Report report) {
        report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
        try (ClosedLoop loop = callers(WARM_UP_CALLERS)) {
            loop.goOn(settings.warmUp());
        }
    }

    /** How a measurement is made. */
    public Settings settings() {
        return settings;
    }

    Pinning pinning() {
        return pinning;
    }

    /** For questions beside the load. */
    public Control control() {
        return control;
    }

    Path directory() {
        return directory;
    }

    /** The coordinators. */
    public CoordinatorCluster cluster() {
        return cluster;
    }

    /** The generator's client. */
    public HttpCalls http() {
        return http;
    }

    List<Participant> participants() {
        return participants(settings.endpoints(), Manner.PROMPT);
    }

    /** So many participants. */
    public List<Participant> participants(int count, Manner manner) {
        return participants.named(count, manner);
    }

    /** Id of the process of the participants. */
    long participantsPid() {
        return participants.pid();
    }

    /** So many callers who do nothing but transactions, until they are closed. */
    ClosedLoop callers(int count) {
        return new ClosedLoop(transactions(), count, ClosedLoop.Observer.NONE);
    }

    /** Transactions over two no-op participants. */
    Workload transactions() {
        return transactions(Duration.ZERO);
    }

    /** Transactions whose initiator repeats for so long what found no leader. */
    public Workload transactions(Duration patience) {
        return transactions(participants(), Terms.twoPhase(patience));
    }

    /** Transactions by this protocol; the initiator waits for both participants. */
    Workload transactions(ProtocolVariant variant) {
        Manner manner = variant.votesDirectly() ? Manner.DIRECT : Manner.PROMPT;
        return transactions(participants(settings.endpoints(), manner), new Terms(variant, 2, Duration.ZERO));
    }

    /** Transactions between neighbours among these participants. */
    public Workload transactions(List<Participant> among, Terms terms) {
        return new RestTransaction(http, cluster.urls(), among, terms);
    }

    /** What is read at both ends of a window. */
    Probe probe() {
        return new CostProbe(cluster, participants);
    }

    /** Live bytes at the leader, without those of connections that are idle. */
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
