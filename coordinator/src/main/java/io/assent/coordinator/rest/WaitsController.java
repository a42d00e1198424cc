package io.assent.coordinator.rest;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.WaitReport;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Handles {@code /v1/waits} at the leader of group 0, so that one node sees the waits of all groups. Reports help to
 * release locks, so {@link Admission} does not reject them together with new transactions.
 */
@RestController
final class WaitsController {

    private static final String PATH = "/v1/waits";

    private final LeaderRouting routing;
    private final DeadlockDetector detector;
    private final TransactionResponses responses;

    WaitsController(LeaderRouting routing, DeadlockDetector detector, TransactionResponses responses) {
        this.routing = routing;
        this.detector = detector;
        this.responses = responses;
    }

    @PostMapping(PATH)
    ResponseEntity<?> report(@RequestBody(required = false) @Nullable WaitReport body, HttpServletRequest request) {
        WaitReportReader.Report report = WaitReportReader.read(body);
        Caller.of(request).requireToSpeakFor(report.participant());
        return atLeader(request, () -> detector.report(report));
    }

    @GetMapping(PATH)
    ResponseEntity<?> list(HttpServletRequest request) {
        return atLeader(request, detector::view);
    }

    private ResponseEntity<?> atLeader(HttpServletRequest request, Supplier<Object> body) {
        return routing.atLeader(
                0,
                IncomingRequest.of(request),
                Duration.ZERO,
                group -> Optional.of(responses.ok(HttpStatus.OK, body.get(), group)));
    }
}
