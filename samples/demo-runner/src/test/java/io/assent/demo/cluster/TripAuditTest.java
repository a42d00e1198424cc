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
        "00, BOOKED, true, true", "00, UNKNOWN, true, true", "11, REJECTED, false, true", "1, UNKNOWN, false, true",
        "'', UNKNOWN, true, true", "1100, ACCEPTED, true, true", "11, ACCEPTED, false, true",
                "1100, BOOKED, true, true",
        "01, UNKNOWN, true, false", "0, REJECTED, false, false", "12, REJECTED, false, false",
                "11, BOOKED, true, false",
        "'', BOOKED, true, false", "00, REJECTED, true, false", "0000, BOOKED, true, false", "010, BOOKED, true, false",
        "2100, BOOKED, true, false", "11, UNKNOWN, true, false", "'', ACCEPTED, true, false",
                "11, REJECTED, true, false"
    })
    void acceptsOnlyATripThatHasEndedAsItShouldAndMatchesItsResponse(
            String cancellations, TripLoad.Result result, boolean fits, boolean accepted) {
        List<TripAudit.Booking> bookings = IntStream.range(0, cancellations.length())
                .mapToObj(i -> new TripAudit.Booking("service-" + i % 2, cancellations.charAt(i) - '0'))
                .toList();
        TripAudit audit = new TripAudit(2, bookings.isEmpty() ? Map.of() : Map.of("trip", bookings));

        assertThat(audit.violations(Map.of("trip", result), _ -> fits).isEmpty())
                .isEqualTo(accepted);
    }
}
