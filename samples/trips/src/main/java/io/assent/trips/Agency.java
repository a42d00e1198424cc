package io.assent.trips;

import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaInProgressException;
import jakarta.validation.Valid;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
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

    private static final String KEY = "Idempotency-Key";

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
     * Books the trip once, or finally rejects it. After a crash or any other failure, the agency continues by itself.
     * A client that repeats its request with the same key receives the same itinerary or rejection.
     */
    @PostMapping(path = "/trips", headers = KEY)
    @Saga(
            name = "trip",
            key = "#trip.id",
            idempotencyKey = "#request",
            fingerprint = "#trip",
            storeResult = true,
            finalFor = NoRoomException.class,
            autoResume = true,
            timeout = "2m")
    Itinerary bookOnce(@Valid @RequestBody Trip trip, @RequestHeader(KEY) String request) {
        return bookEverywhere(trip);
    }

    /** Makes one attempt. The bookings of a crashed agency are compensated when the timeout expires. */
    @PostMapping("/trips")
    @Saga(name = "trip", key = "#trip.id", timeout = "2m")
    Itinerary book(@Valid @RequestBody Trip trip) {
        return bookEverywhere(trip);
    }

    private Itinerary bookEverywhere(Trip trip) {
        List<String> references = new ArrayList<>(List.of(bookings.book(trip)));
        for (URI supplier : suppliers) {
            references.add(http.post()
                    .uri(supplier + "/bookings")
                    .body(trip)
                    .retrieve()
                    .onStatus(HttpStatus.UNPROCESSABLE_CONTENT::isSameCodeAs, (_, _) -> {
                        throw new NoRoomException(supplier + " has no room for " + trip.travelers() + " travelers.");
                    })
                    .requiredBody(String.class));
        }
        return new Itinerary(trip.id(), references);
    }

    @ExceptionHandler
    ProblemDetail rejected(NoRoomException cause) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.UNPROCESSABLE_CONTENT, cause.getMessage());
    }

    @ExceptionHandler(SagaInProgressException.class)
    ResponseEntity<Void> accepted() {
        return ResponseEntity.accepted().build();
    }

    /** Each of these failures means that the saga has not closed and never will. */
    @ExceptionHandler({RestClientException.class, SagaCancelledException.class, SagaEndedException.class})
    ProblemDetail cancelled(RuntimeException cause) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "The trip is cancelled: " + cause.getMessage());
    }
}
