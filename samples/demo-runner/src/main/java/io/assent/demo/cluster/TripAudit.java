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
import java.util.function.Predicate;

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

    /**
     * Returns a line for each trip that has begun or was accepted, but has not ended as it should, and for each whose
     * state contradicts the response to its client.
     *
     * @param fits whether a trip must be booked, rather than rejected
     */
    public List<String> violations(Map<String, TripLoad.Result> results, Predicate<String> fits) {
        List<String> violations = new ArrayList<>();
        results.forEach((trip, result) -> {
            boolean hasEnded = fits.test(trip) ? isComplete(trip) : isCompensated(trip);
            boolean isRight = switch (result) {
                case BOOKED -> isComplete(trip);
                case REJECTED -> hasEnded && !fits.test(trip);
                case ACCEPTED -> hasEnded;
                case UNKNOWN -> hasEnded || !trips.containsKey(trip);
            };
            if (!isRight) {
                violations.add(
                        trip + " was reported as " + result + ", but has " + trips.getOrDefault(trip, List.of()));
            }
        });
        return violations;
    }
}
