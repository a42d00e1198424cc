package io.assent.demo.cluster;

import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/**
 * Concurrent clients that book trips at the agency until they are stopped. One party in five is too large. A client
 * sends each request once, whatever the response.
 */
public final class TripLoad {

    private static final int CLIENTS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final RestClient http =
            ClusterClient.restClient(Duration.ofMinutes(1)).build();
    private final TripCluster cluster;
    private final Map<String, Result> results = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicInteger booked = new AtomicInteger();
    private final Set<String> tooLarge = ConcurrentHashMap.newKeySet();
    private final Pace pace = new Pace();
    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);

    /** What the agency told the client. */
    public enum Result {
        BOOKED,
        REJECTED,
        /** An attempt has failed, and the agency will finish the trip. */
        ACCEPTED,
        UNKNOWN
    }

    public TripLoad(TripCluster cluster) {
        this.cluster = cluster;
    }

    public void start() {
        IntStream.range(0, CLIENTS).forEach(client -> clients.execute(() -> runClient(client)));
    }

    public Pace pace() {
        return pace;
    }

    private void runClient(int client) {
        Result result = Result.BOOKED;
        while (pace.awaitTurn(client, result == Result.BOOKED)) {
            int number = numbers.incrementAndGet();
            String trip = "trip-" + number;
            int travelers = 1 + number % (TripCluster.HOTEL_CAPACITY + 1);
            if (travelers > TripCluster.HOTEL_CAPACITY) {
                tooLarge.add(trip);
            }
            result = book(trip, travelers);
            results.put(trip, result);
            if (result == Result.BOOKED) {
                booked.incrementAndGet();
            }
        }
    }

    private Result book(String trip, int travelers) {
        try {
            return http.post()
                    .uri(cluster.agency().url() + "/trips")
                    .header("Idempotency-Key", trip)
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(Map.of("id", trip, "travelers", travelers))
                    .exchangeForRequiredValue((request, response) -> switch (response.getStatusCode()
                            .value()) {
                        case 200 -> Result.BOOKED;
                        case 202 -> Result.ACCEPTED;
                        case 422 -> Result.REJECTED;
                        default -> Result.UNKNOWN;
                    });
        } catch (RestClientException e) {
            return Result.UNKNOWN;
        }
    }

    /**
     * Brings the load to full speed. Waits for more bookings than there are clients, so that at least one began after
     * this call.
     */
    public void awaitBookings() {
        pace.speedUp();
        int before = booked.get();
        Polling.until("trips are booked again", TIMEOUT, () -> booked.get() > before + CLIENTS);
    }

    /** Returns whether the hotel has room for the trip's party. */
    public boolean fits(String trip) {
        return !tooLarge.contains(trip);
    }

    /** Stops sending requests, waits for the outstanding responses, and returns the result of each trip. */
    public Map<String, Result> stop() {
        pace.stop();
        clients.shutdown();
        Polling.until("every request has a response", TIMEOUT, clients::isTerminated);
        return Map.copyOf(results);
    }
}
