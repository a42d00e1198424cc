package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Host;
import io.assent.launcher.Server;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Three coordinators, and the sample travel application as an agency, an airline and a hotel. */
public final class TripCluster implements AutoCloseable {

    /** The hotel rejects larger parties, after the agency and the airline have booked them. */
    public static final int HOTEL_CAPACITY = 4;

    private static final Pattern RESUMED = Pattern.compile("Resumed a saga .* saga=(\\w+)");

    private final List<Server> coordinators;
    private final List<BankDatabase> databases;
    private final List<Server> services;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(15));

    private record Pending(int trips, int steps) {}

    /**
     * Creates a cluster that is not started yet.
     *
     * @param coordinator the {@linkplain io.assent.launcher.Jvm#command program} of a coordinator
     * @param engines the first engine is that of the agency and the airline, and the second that of the hotel
     */
    public TripCluster(List<String> coordinator, List<String> trips, Path directory, Databases engines) {
        // Port 0 stands for each node's own port. The SDK never requests this URL, so it needs no load balancer.
        List<String> sagas = List.of("--assent.lra.url=http://127.0.0.1:0/lra-coordinator");
        coordinators = Coordinators.create(LocalCluster.NODES, coordinator, sagas, directory, name -> Host.LOOPBACK);
        databases = List.of(
                engines.create(0, "agency", directory),
                engines.create(0, "airline", directory),
                engines.create(1, "hotel", directory));
        Server airline = service(databases.get(1), trips, directory);
        Server hotel = service(databases.get(2), trips, directory, "--trips.max-travelers=" + HOTEL_CAPACITY);
        Server agency = service(
                databases.get(0),
                trips,
                directory,
                "--trips.airline=" + airline.url(),
                "--trips.hotel=" + hotel.url(),
                "--assent.propagation.hosts=" + airline.url().getAuthority() + ","
                        + hotel.url().getAuthority());
        services = List.of(agency, airline, hotel);
    }

    private Server service(BankDatabase database, List<String> program, Path directory, String... role) {
        List<String> arguments = new ArrayList<>(List.of(role));
        arguments.addAll(List.of(
                "--assent.participant.id=" + database.bank(),
                "--spring.datasource.url=" + database.ownerUrl(),
                Coordinators.argumentFor(coordinators)));
        return Server.springBoot(database.bank(), program, arguments, directory);
    }

    /** Starts all servers, and waits until they are ready. */
    public void start() {
        BankDatabase.serversOf(databases).forEach(Server::start);
        coordinators.forEach(Server::start);
        databases.forEach(BankDatabase::awaitUp);
        services.forEach(Server::start);
        all().forEach(client::awaitReady);
    }

    /** Returns the number of the service's steps whose sagas have not finished, or empty if it does not respond. */
    public Optional<Integer> pendingSteps(Server service) {
        return client.get(service, "/actuator/pending", Pending.class).map(Pending::steps);
    }

    /** Returns whether every accepted trip has ended, and no service has a step of an unfinished saga. */
    public boolean isIdle() {
        return services.stream()
                .allMatch(service ->
                        client.get(service, "/actuator/pending", Pending.class).equals(Optional.of(new Pending(0, 0))));
    }

    /** Returns the IDs of the sagas that the agency has resumed, according to its log. */
    public List<String> resumedSagas() {
        try {
            return RESUMED.matcher(Files.readString(agency().log(), StandardCharsets.ISO_8859_1))
                    .results()
                    .map(match -> match.group(1))
                    .toList();
        } catch (IOException e) {
            throw new DemoException("Failed to read the agency's log: " + e.getMessage(), e);
        }
    }

    public List<Server> coordinators() {
        return coordinators;
    }

    public Server agency() {
        return services.getFirst();
    }

    /** Returns the agency, the airline and the hotel. */
    public List<Server> services() {
        return services;
    }

    /** Returns the databases in the order of the services. */
    public List<BankDatabase> databases() {
        return databases;
    }

    /** Returns the coordinators and the services. */
    public List<Server> all() {
        return Stream.concat(coordinators.stream(), services.stream()).toList();
    }

    /** Kills the applications, and stops the database servers. */
    @Override
    public void close() {
        all().forEach(Server::kill);
        ChildProcess.stopAll(BankDatabase.serversOf(databases));
    }
}
