package io.assent.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the audit of one trip at two services. Each digit is the number of compensations of one booking, and the services alternate. */
class TripAuditTest {

    @ParameterizedTest
    @CsvSource({
        "00, BOOKED, true", "00, UNKNOWN, true", "11, CANCELLED, true", "1, UNKNOWN, true", "'', CANCELLED, true",
        "01, UNKNOWN, false", "0, CANCELLED, false", "12, CANCELLED, false", "11, BOOKED, false", "'', BOOKED, false",
        "00, CANCELLED, false", "1100, BOOKED, true", "0000, BOOKED, false", "010, BOOKED, false", "2100, BOOKED, false"
    })
    void acceptsOnlyACompleteOrCompensatedTripThatMatchesItsResponse(
            String cancellations, TripLoad.Result result, boolean accepted) {
        List<TripAudit.Booking> bookings = IntStream.range(0, cancellations.length())
                .mapToObj(i -> new TripAudit.Booking("service-" + i % 2, cancellations.charAt(i) - '0'))
                .toList();
        TripAudit audit = new TripAudit(2, bookings.isEmpty() ? Map.of() : Map.of("trip", bookings));

        assertThat(audit.violations(Map.of("trip", result)).isEmpty()).isEqualTo(accepted);
    }
}
