package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.api.Sha256;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Tests that every trip of the {@link ResumingAgency} is booked exactly once, although the agency is killed or frozen at
 * each point of its saga. Kafka's redelivery, an HTTP client that retries, or the agency itself repeats the calls. The sagas' timeout
 * is longer than the test, so no progress depends on it.
 */
@Tag("S19")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
abstract class ResumedSagasContract {

    private static final List<String> POINTS =
            List.of("entered", "in-step", "after-own-step", "between-suppliers", "before-close", "after-close");

    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
    private AgencyCluster cluster;
    private Server agency;

    abstract DatabaseServer engine();

    @BeforeAll
    void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        cluster = new AgencyCluster(directory);
        cluster.start(engine());
        agency = cluster.startAgency("agency", true);
        AgencyCluster.awaitHealthy(agency);
    }

    @AfterAll
    void stop() {
        clients.shutdownNow();
        cluster.close();
    }

    @Test
    void everyTripIsBookedOnceAlthoughTheAgencyIsKilledTwiceAndTheLeaderOnce() throws Exception {
        Map<String, String> stops = new HashMap<>();
        POINTS.forEach(point -> stops.put("at-" + point, point));
        stops.putAll(Map.of(
                "killed-twice", "after-own-step",
                "changing", "between-suppliers",
                "attempt", "between-suppliers",
                "declined-once", "in-compensation"));
        cluster.arm("declined-once", "declined");
        List<Future<?>> requests = new ArrayList<>();
        for (String trip : stops.keySet()) {
            cluster.arm(trip, stops.get(trip));
            requests.add(bookWithRetries(agency, trip));
        }
        sendMessage("message-between", "between-suppliers");
        stops.forEach(cluster::awaitStop);
        cluster.awaitStop("message-between", "between-suppliers");
        killWhileWaitingForDatabases(requests);

        cluster.leader().kill();
        cluster.arm("killed-twice", "before-close");
        sendMessage("message-closed", "after-close");
        agency.start();
        cluster.awaitStop("killed-twice", "before-close");
        cluster.awaitStop("message-closed", "after-close");
        Polling.until(
                "all other trips are booked",
                Timeouts.CONDITION,
                () -> requests.stream().filter(request -> !request.isDone()).count() == 1);
        agency.kill();

        cluster.arm("message-declined", "declined");
        sendMessage("message-declined", "after-close");
        agency.start();
        cluster.awaitStop("message-declined", "after-close");
        cluster.release("message-declined", "after-close");
        for (Future<?> request : requests) {
            request.get();
        }

        cluster.awaitNoOpenSteps();
        POINTS.forEach(point -> assertRanOnce("at-" + point));
        List.of("killed-twice", "before-insert", "in-node", "in-python", "message-between", "message-closed")
                .forEach(this::assertRanOnce);
        List.of("changing", "attempt", "declined-once", "message-declined").forEach(this::assertBookedAnew);
    }

    /** Kills the agency while it inserts a key, and while each supplier runs a step. */
    private void killWhileWaitingForDatabases(List<Future<?>> requests) throws SQLException {
        String key = HexFormat.of().formatHex(Sha256.of("agency\nbefore-insert"));
        try (Connection insert = hold(
                        0,
                        "insert into assent_saga_key (key_hash, operation_hash, saga_url, resumptions, running_at, check_at) values ('"
                                + key + "', '', '', 0, 0, 0)");
                Connection python = hold(2, "lock table entry")) {
            requests.add(bookWithRetries(agency, "before-insert"));
            Polling.until("the saga has started", Timeouts.CONDITION, () -> hasSaga("before-insert"));
            requests.add(bookWithRetries(agency, "in-python"));
            awaitBlockedStep(2);
            try (Connection node = hold(1, "lock table entry")) {
                requests.add(bookWithRetries(agency, "in-node"));
                awaitBlockedStep(1);
                agency.kill();
                for (Connection lock : List.of(insert, python, node)) {
                    lock.rollback();
                }
            }
        }
    }

    @Test
    void frozenExecutionsContinueWithoutBookingAgain() throws Exception {
        Server other = cluster.startAgency("other", false);
        AgencyCluster.awaitHealthy(other);
        List<String> trips = List.of("thawed-after-the-close", "thawed-before-the-close");
        List<Future<Integer>> frozen = new ArrayList<>();
        for (String trip : trips) {
            cluster.arm(trip, "between-suppliers");
            frozen.add(clients.submit(() -> book(agency, trip)));
            cluster.awaitStop(trip, "between-suppliers");
        }
        long leasedAt = lastRenewal();
        Polling.until("a lease is renewed", Timeouts.CONDITION, () -> lastRenewal() > leasedAt);
        agency.signal("STOP");

        cluster.arm(trips.getLast(), "before-close");
        Future<?> overlapping = bookWithRetries(other, trips.getLast());
        bookWithRetries(other, trips.getFirst()).get();
        cluster.awaitStop(trips.getLast(), "before-close");
        agency.signal("CONT");
        for (String trip : trips) {
            cluster.release(trip, "between-suppliers");
        }
        for (Future<Integer> status : frozen) {
            assertThat(status.get()).isEqualTo(200);
        }
        cluster.release(trips.getLast(), "before-close");
        overlapping.get();

        cluster.awaitNoOpenSteps();
        trips.forEach(this::assertRanOnce);
        other.kill();
    }

    @Test
    @Tag("S23")
    void anotherInstanceFinishesEveryAcceptedTripWithoutARepeatedCall() throws Exception {
        Server survivor = cluster.startAgency("survivor", false);
        Server deployed = cluster.startAgency("deployed", false);
        Map<String, String> stops = new HashMap<>(Map.of(
                "alone-changing", "between-suppliers",
                "alone-attempt", "between-suppliers",
                "alone-declined", "in-compensation",
                "alone-sold-out-early", "after-own-step",
                "alone-sold-out-late", "in-compensation"));
        List<String> points = POINTS.subList(0, POINTS.indexOf("after-close"));
        points.forEach(point -> stops.put("alone-at-" + point, point));
        // The constraint stops a call between the close of its saga and the last update of its row.
        JdbcTemplate keys = cluster.databases.getFirst();
        keys.execute("alter table assent_saga_key add constraint unfinished"
                + " check (saga_name is null or argument_json is not null)");
        assertThat(post(agency, "/finishing/alone-closed")).isEqualTo(200);
        cluster.arm("alone-declined", "declined");
        for (String trip : stops.keySet()) {
            cluster.arm(trip, stops.get(trip));
            clients.execute(() -> post(agency, "/finishing/" + trip));
        }
        List.of(survivor, deployed).forEach(AgencyCluster::awaitHealthy);
        cluster.arm("alone-deployed", "between-suppliers");
        clients.execute(() -> post(deployed, "/finishing/alone-deployed"));
        stops.forEach(cluster::awaitStop);
        cluster.awaitStop("alone-deployed", "between-suppliers");

        ChildProcess.stopAll(List.of(deployed));
        agency.kill();
        keys.execute("alter table assent_saga_key drop constraint unfinished");

        List<String> resumed = new ArrayList<>(List.of("alone-deployed", "alone-closed"));
        points.forEach(point -> resumed.add("alone-at-" + point));
        Polling.until(
                "the surviving instance has run the remaining steps",
                Timeouts.CONDITION,
                () -> resumed.stream()
                        .allMatch(trip -> cluster.count(trip, "do").getLast() == 1));
        // The callbacks of a step go to the instance that has run it.
        List.of(agency, deployed).forEach(Server::start);
        Polling.until(
                "every trip has ended",
                Timeouts.CONDITION.multipliedBy(3),
                () -> keys.queryForList("select 1 from assent_saga_key where due_at is not null")
                        .isEmpty());
        cluster.awaitNoOpenSteps();

        resumed.forEach(this::assertRanOnce);
        List.of("alone-changing", "alone-attempt", "alone-declined").forEach(this::assertBookedAnew);
        for (String trip : List.of("alone-sold-out-early", "alone-sold-out-late")) {
            assertThat(post(survivor, "/finishing/" + trip)).isEqualTo(410);
            assertThat(List.of(cluster.count(trip, "do"), cluster.count(trip, "undo")))
                    .containsOnly(List.of(1, 1, 1));
        }
        AgencyCluster.awaitHealthy(agency);
        List.of(survivor, deployed).forEach(Server::kill);
    }

    private void assertRanOnce(String trip) {
        assertThat(cluster.count(trip, "do")).as("Steps of %s", trip).containsExactly(1, 1, 1);
        assertThat(cluster.count(trip, "undo")).as("Compensations of %s", trip).containsExactly(0, 0, 0);
    }

    private void assertBookedAnew(String trip) {
        List<Integer> undone = cluster.count(trip, "undo");
        assertThat(undone.getFirst()).as("Compensations of %s", trip).isPositive();
        assertThat(cluster.count(trip, "do"))
                .as("Steps of %s", trip)
                .isEqualTo(undone.stream().map(count -> count + 1).toList());
    }

    private Future<?> bookWithRetries(Server instance, String trip) {
        return clients.submit(() -> Polling.untilPresent(
                trip + " is booked",
                Timeouts.CONDITION.multipliedBy(3),
                Duration.ofMillis(500),
                () -> Optional.of(book(instance, trip)).filter(status -> status == 200)));
    }

    private static int book(Server instance, String trip) {
        return post(instance, "/trips/" + trip);
    }

    /** Returns the status of the response, or 0 if there is none. */
    private static int post(Server instance, String path) {
        try {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create(instance.url() + path)).POST(HttpRequest.BodyPublishers.noBody());
            return PlainHttp.send(request, Timeouts.CONDITION.multipliedBy(3)).statusCode();
        } catch (IOException e) {
            return 0;
        }
    }

    private void sendMessage(String trip, String point) throws IOException {
        cluster.arm(trip, point);
        cluster.broker.send(trip);
    }

    /** Returns a connection whose open transaction has run the statement. */
    private Connection hold(int database, String sql) throws SQLException {
        Connection connection = Objects.requireNonNull(
                        cluster.databases.get(database).getDataSource())
                .getConnection();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }

    private void awaitBlockedStep(int database) {
        Polling.until(
                "a supplier's step is waiting",
                Timeouts.CONDITION,
                () -> !cluster.databases
                        .get(database)
                        .queryForList("select 1 from pg_stat_activity where datname = current_database()"
                                + " and wait_event_type = 'Lock'")
                        .isEmpty());
    }

    private boolean hasSaga(String trip) {
        try {
            return PlainHttp.get(cluster.leader().url() + "/v1/sagas?key=" + trip)
                    .body()
                    .contains('"' + trip + '"');
        } catch (IOException e) {
            return false;
        }
    }

    private long lastRenewal() {
        return Objects.requireNonNull(
                cluster.databases.getFirst().queryForObject("select max(running_at) from assent_saga_key", Long.class));
    }
}
