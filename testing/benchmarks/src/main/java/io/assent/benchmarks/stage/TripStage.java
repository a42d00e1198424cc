package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Engine;
import io.assent.launcher.Server;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Compares sagas with and without an idempotency key, in alternating windows of the same run. One with a key also stores its
 * arguments and its result. A saga is a trip of the sample: one step in each of three Spring services, each with its own PostgreSQL server.
 */
public final class TripStage {

    /** With port 0, each node names itself in the URL of a saga. */
    private static final String SAGAS_ENABLED = "--assent.lra.url=http://127.0.0.1:0/lra-coordinator";

    private static final int CALLERS = 16;
    private static final List<String> PROGRAM = List.of("-jar", "samples/trips/target/assent-trips.jar");
    private static final Duration START = Duration.ofMinutes(2);

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final List<BankDatabase> databases = new ArrayList<>();
    private final List<Server> services = new ArrayList<>();

    /** Books a new trip, with its ID as the idempotency key if {@code keyed} is true. */
    private record Trips(HttpCalls http, URI agency, boolean keyed) implements Workload {

        @Override
        public Attempt attempt(long number) {
            String id = UUID.randomUUID().toString();
            byte[] trip = ("{\"id\":\"" + id + "\",\"travelers\":2}").getBytes(StandardCharsets.UTF_8);
            try {
                HttpCalls.Response response = http.post(agency.resolve("/trips"), trip, keyed ? id : null);
                return new Attempt(
                        response.status() == 200 ? Attempt.COMMITTED : HttpCalls.failureLabel(response), null, 0);
            } catch (IOException e) {
                return new Attempt(e.getClass().getSimpleName(), null, 0);
            }
        }
    }

    public TripStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        TransferStage.makeTraversable(directory);
        report.progress("starting the coordinators, an agency, an airline and a hotel");
        try (CoordinatorCluster cluster = CoordinatorCluster.start(
                        settings.cluster(pinning).and(SAGAS_ENABLED), new Control(), directory);
                HttpCalls http = new HttpCalls(CALLERS)) {
            cluster.moveTo(pinning.all());
            URI airline = start("airline", cluster);
            URI hotel = start("hotel", cluster);
            URI agency = start("agency", cluster, "--trips.airline=" + airline, "--trips.hotel=" + hotel);
            services.forEach(service -> service.awaitReady(START, service::reportsReady));
            Trips keyed = new Trips(http, agency, true);
            ClosedLoop.warmUp(keyed, CALLERS, settings.warmUp());
            compare(new Trips(http, agency, false), keyed, report);
        } finally {
            ChildProcess.stopAll(services);
            databases.forEach(BankDatabase::close);
        }
    }

    private URI start(String name, CoordinatorCluster cluster, String... role) {
        BankDatabase database = Databases.start(Engine.POSTGRES, name, pinning, directory);
        databases.add(database);
        List<String> arguments = new ArrayList<>(List.of(role));
        arguments.addAll(List.of(
                "--assent.participant.id=" + name,
                "--spring.datasource.url=" + database.ownerUrl(),
                "--assent.coordinators=" + Coordinators.join(cluster.urls())));
        Server service = Server.springBoot(name, PROGRAM, arguments, directory);
        services.add(service);
        service.start();
        pinning.move(service.pid(), pinning.all());
        return service.url();
    }

    /** The order alternates, so that a trend favors neither variant. */
    private void compare(Trips plain, Trips keyed, Report report) {
        Rounds<Measured> without = new Rounds<>();
        Rounds<Measured> with = new Rounds<>();
        for (int round = 1; round <= settings.rounds(); round++) {
            report.progress("round " + round);
            for (Trips trips : round % 2 == 0 ? List.of(plain, keyed) : List.of(keyed, plain)) {
                Measured measured = ClosedLoop.run(trips, CALLERS, settings.ramp(), settings.window(), Map::of);
                (trips.keyed() ? with : without).add(measured);
                if (!measured.tally().failures().isEmpty()) {
                    report.failedRequests(
                            "Trips not booked: " + Tally.describeFailures(List.of(measured.tally())) + ".");
                }
            }
        }
        double relative = with.over(without, Measured::rate);
        Table table = new Table("Idempotency key", "Sagas/s", "p50 ms", "Relative throughput");
        table.row("No", without.withRange(Measured::rate), median(without), "");
        table.row("Yes", with.withRange(Measured::rate), median(with), relative);
        report.section("Sagas with an idempotency key");
        report.paragraph(table.toString());
        report.target(Target.KEYED_SAGA_THROUGHPUT, relative);
    }

    private static double median(Rounds<Measured> rounds) {
        return rounds.median(measured -> measured.tally().latency().p50());
    }
}
