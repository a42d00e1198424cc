package io.assent.trips;

import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.SagaStep;
import jakarta.validation.Valid;
import java.util.UUID;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** This service's part of a trip: a saga step and its compensation. */
@RestController
class Bookings {

    private final JdbcClient jdbc;
    private final TripsProperties properties;

    Bookings(JdbcClient jdbc, TripsProperties properties) {
        this.jdbc = jdbc;
        this.properties = properties;
    }

    /** Books the trip and returns the reference. */
    @PostMapping("/bookings")
    @SagaStep("booking")
    @Transactional
    String book(@Valid @RequestBody Trip trip) {
        if (trip.travelers() > properties.maxTravelers()) {
            throw new NoRoomException("There is room for at most " + properties.maxTravelers() + " travelers.");
        }
        String reference = UUID.randomUUID().toString();
        jdbc.sql("insert into booking (reference, trip) values (?, ?)")
                .params(reference, trip.id())
                .update();
        return reference;
    }

    @Compensate("booking")
    @Transactional
    void cancel(Trip trip, String reference) {
        jdbc.sql("update booking set cancellations = cancellations + 1 where reference = ? and trip = ?")
                .params(reference, trip.id())
                .update();
    }
}
