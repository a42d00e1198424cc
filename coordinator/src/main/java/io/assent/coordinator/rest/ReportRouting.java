package io.assent.coordinator.rest;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;

/** Routes the requests that send or read participants' reports to the leader of group 0, which collects them. */
@Component
public final class ReportRouting {

    private final LeaderRouting routing;
    private final TransactionResponses responses;
    private final OverloadGuard guard;

    ReportRouting(LeaderRouting routing, TransactionResponses responses, OverloadGuard guard) {
        this.routing = routing;
        this.responses = responses;
        this.guard = guard;
    }

    /** Responds with the supplied body if this node leads group 0, and otherwise forwards the request. */
    public ResponseEntity<?> atLeader(HttpServletRequest request, Supplier<Object> body) {
        if (HttpMethod.POST.matches(request.getMethod())) {
            guard.admit(OverloadGuard.Growth.ADDITION);
        }
        return routing.atLeader(
                0,
                IncomingRequest.of(request),
                Duration.ZERO,
                group -> Optional.of(responses.ok(HttpStatus.OK, body.get(), group)));
    }
}
