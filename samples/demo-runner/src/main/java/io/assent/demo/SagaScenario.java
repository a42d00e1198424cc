package io.assent.demo;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.TripAudit;
import io.assent.demo.cluster.TripCluster;
import io.assent.demo.cluster.TripLoad;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The saga demo: clients book trips at three services while the leader and each service are killed. No client repeats
 * its request, so the agency must finish each trip by itself. The demo ends with an audit of the three databases.
 */
final class SagaScenario {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Allows for the back-off of a trip that has kept failing while a service was down. */
    private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration STEP_POLL_INTERVAL = Duration.ofMillis(10);

    private final TripCluster cluster;
    private final DemoOutput output;
    private final TripLoad load;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(15));

    SagaScenario(TripCluster cluster, DemoOutput output) {
        this.cluster = cluster;
        this.output = output;
        this.load = new TripLoad(cluster);
    }

    /** Runs the scenario, which leaves the services stopped, and returns whether every check passed. */
    boolean run() {
        output.heading("Starting three coordinators, a travel agency, an airline and a hotel");
        cluster.start();
        output.event("Console: " + cluster.coordinators().getFirst().url() + "/console");
        load.start();
        load.awaitBookings();
        output.event("Clients book trips. The hotel rejects one party in five, whose other bookings are compensated.");
        output.event("No client repeats a request. After any other failure, the agency finishes the trip by itself.");
        killLeader();
        cluster.services().forEach(this::killAndRestart);
        return audit(load.stop());
    }

    private void killLeader() {
        output.heading("kill -9 of the leading coordinator, in the middle of sagas");
        Server leader = client.awaitLeader(cluster.coordinators());
        killDuringSagas(leader, cluster.agency());
        load.awaitBookings();
        output.event(client.awaitLeader(cluster.coordinators()).name() + " is the new leader, and trips are booked.");
        // The node starts while the next step runs. The other two are a majority.
        leader.start();
    }

    private void killAndRestart(Server service) {
        output.heading("kill -9 of the " + service.name() + ", in the middle of sagas");
        killDuringSagas(service, service);
        load.pace().slowDown();
        service.start();
        client.awaitReady(service);
        load.awaitBookings();
        output.event("The " + service.name() + " is ready again, and trips are booked.");
    }

    private void killDuringSagas(Server victim, Server service) {
        int steps = Polling.untilPresent(
                "the " + service.name() + " has a step of an unfinished saga",
                TIMEOUT,
                STEP_POLL_INTERVAL,
                () -> cluster.pendingSteps(service).filter(count -> count > 0));
        victim.kill();
        output.event("Killed " + victim.name() + ". Steps of unfinished sagas at the " + service.name()
                + " just before: " + steps + ".");
    }

    private boolean audit(Map<String, TripLoad.Result> results) {
        output.heading("Waiting until the agency has finished the remaining trips");
        Polling.until("every trip has ended, and its compensations have run", FINISH_TIMEOUT, cluster::isIdle);
        List<String> resumed = cluster.resumedSagas();
        output.event("Sagas that the agency has resumed after its crash, keeping their finished steps: "
                + resumed.size() + ".");
        resumed.stream().findFirst().ifPresent(saga -> output.event("The console shows one of them: " + saga));
        output.heading("Stopping the services and reading their databases with SQL");
        ChildProcess.stopAll(cluster.services());
        TripAudit audit = TripAudit.read(cluster.databases());
        Predicate<String> interrupted =
                trip -> results.get(trip) == TripLoad.Result.ACCEPTED || results.get(trip) == TripLoad.Result.UNKNOWN;
        output.line("");
        count("Trips booked exactly once", audit, audit::isComplete);
        count("  finished in the background", audit, interrupted.and(audit::isComplete));
        count("Trips rejected and compensated", audit, audit::isCompensated);
        count("  finished in the background", audit, interrupted.and(audit::isCompensated));
        count("Trips booked partly or twice", audit, trip -> !audit.isComplete(trip) && !audit.isCompensated(trip));
        List<String> violations = new ArrayList<>(audit.violations(results, load::fits));
        if (audit.trips().keySet().stream().noneMatch(audit::isCompensated)) {
            violations.add("No trip was compensated, so the run shows nothing.");
        }
        return output.verdict(
                violations, "every accepted trip is booked exactly once, or rejected and fully compensated.");
    }

    private void count(String title, TripAudit audit, Predicate<String> condition) {
        long trips = audit.trips().keySet().stream().filter(condition).count();
        output.line(String.format(Locale.ROOT, "  %-32s %6d", title, trips));
    }

    /** Starts the services again and prints how to use them. */
    void leaveRunning() {
        output.heading("Starting the services again");
        cluster.services().forEach(Server::start);
        cluster.services().forEach(client::awaitReady);
        output.runningServers(cluster.all());
        output.line("Book a trip, and one that the hotel rejects. A repeated request returns the first response:");
        for (int travelers : List.of(2, TripCluster.HOTEL_CAPACITY + 1)) {
            output.line("  curl -si -H 'Content-Type: application/json' -H 'Idempotency-Key: party-of-" + travelers
                    + "' "
                    + cluster.agency().url() + "/trips -d '{\"id\":\"party-of-" + travelers + "\",\"travelers\":"
                    + travelers + "}'");
        }
    }
}
