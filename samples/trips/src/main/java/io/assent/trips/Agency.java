package io.assent.trips;

import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaEndedException;
import jakarta.validation.Valid;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** Books a trip in its own database, at the airline and at the hotel, as one saga. */
@RestController
@ConditionalOnProperty("trips.airline")
class Agency {

    private final Bookings bookings;
    private final RestClient http;
    private final List<URI> suppliers;

    Agency(Bookings bookings, RestClient.Builder http, TripsProperties properties) {
        this.bookings = bookings;
        this.http = http.build();
        this.suppliers = List.of(
                Objects.requireNonNull(properties.airline(), "Set trips.airline"),
                Objects.requireNonNull(properties.hotel(), "Set trips.hotel"));
    }

    /**
     * A client that repeats its request with the same key resumes the saga after a crash, and never books twice. Without
     * a key, the bookings of a crashed agency are compensated when the timeout expires.
     */
    @PostMapping("/trips")
    @Saga(name = "trip", key = "#trip.id", idempotencyKey = "#request", timeout = "2m")
    void book(
            @Valid @RequestBody Trip trip,
            @RequestHeader(name = "Idempotency-Key", required = false) @Nullable String request) {
        bookings.book(trip);
        for (URI supplier : suppliers) {
            http.post().uri(supplier + "/bookings").body(trip).retrieve().toBodilessEntity();
        }
    }

    /** Each of these failures means that the saga has not closed and never will. */
    @ExceptionHandler({RestClientException.class, SagaCancelledException.class, SagaEndedException.class})
    ProblemDetail cancelled(RuntimeException cause) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "The trip is cancelled: " + cause.getMessage());
    }
}
