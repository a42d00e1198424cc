package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The bookings in the databases of all services.
 *
 * @param services the number of services, each of which has one booking of a complete trip
 * @param trips the bookings of each trip
 */
public record TripAudit(int services, Map<String, List<Booking>> trips) {

    /** One service's booking, and how often it has been compensated. */
    public record Booking(String service, int cancellations) {}

    /** Reads the databases. The services must be stopped. */
    public static TripAudit read(List<BankDatabase> databases) {
        Map<String, List<Booking>> trips = new TreeMap<>();
        for (BankDatabase database : databases) {
            try (Connection connection = database.connect();
                    Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("select trip, cancellations from booking")) {
                while (rows.next()) {
                    trips.computeIfAbsent(rows.getString(1), trip -> new ArrayList<>())
                            .add(new Booking(database.bank(), rows.getInt(2)));
                }
            } catch (SQLException e) {
                throw new DemoException("Failed to read the database " + database.url() + ": " + e.getMessage(), e);
            }
        }
        return new TripAudit(databases.size(), trips);
    }

    /** Returns whether each service has exactly one booking of the trip in effect, and any others were compensated once. */
    public boolean isComplete(String trip) {
        List<Booking> bookings = trips.getOrDefault(trip, List.of());
        List<String> inEffect = bookings.stream()
                .filter(booking -> booking.cancellations() == 0)
                .map(Booking::service)
                .toList();
        return inEffect.size() == services
                && inEffect.stream().distinct().count() == services
                && bookings.stream().allMatch(booking -> booking.cancellations() <= 1);
    }

    /** Returns whether the trip has bookings, and each was compensated exactly once. */
    public boolean isCompensated(String trip) {
        return trips.containsKey(trip) && trips.get(trip).stream().allMatch(booking -> booking.cancellations() == 1);
    }

    /** Returns a line for each trip that is booked partly or twice, or whose state contradicts what its client was told. */
    public List<String> violations(Map<String, TripLoad.Result> results) {
        List<String> violations = new ArrayList<>();
        trips.forEach((trip, bookings) -> {
            if (!isComplete(trip) && !isCompensated(trip)) {
                violations.add(trip + " is neither complete nor compensated exactly once: " + bookings);
            }
        });
        results.forEach((trip, result) -> {
            if (result != TripLoad.Result.UNKNOWN && isComplete(trip) != (result == TripLoad.Result.BOOKED)) {
                violations.add(
                        trip + " was reported as " + result + ", but has " + trips.getOrDefault(trip, List.of()));
            }
        });
        return violations;
    }
}
