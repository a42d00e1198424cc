package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.CoordinatorRetry.Limits;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;

/** Sends requests without a body to whichever coordinator responds, and returns the responses as text. */
public final class TextRequests {

    private final RequestRouter router;
    private final CoordinatorHttp http;
    private final Duration timeout;

    /**
     * A request that is safe to retry.
     *
     * @param target the path and the query, encoded
     * @param essential whether to keep retrying while no coordinator accepts connections
     */
    public record Request(HttpMethod method, String target, Map<String, String> headers, boolean essential) {}

    /**
     * A response that a retry would not change.
     *
     * @param body the text, or only the detail of a problem response
     * @param reason the header that tells why a saga was cancelled, or null
     */
    public record Reply(
            int status,
            String body,
            boolean isProblem,
            @Nullable String reason) {}

    TextRequests(RequestRouter router, CoordinatorHttp http, Duration timeout) {
        this.router = router;
        this.http = http;
        this.timeout = timeout;
    }

    /** Returns how long a request is retried. */
    public Duration timeout() {
        return timeout;
    }

    /**
     * Sends the request until a coordinator serves or rejects it.
     *
     * @throws CoordinatorUnavailableException if none did in time. The request may have taken effect
     */
    public Reply send(Request request) {
        Deadline until = Deadline.in(timeout);
        Limits limits = request.essential() ? Limits.until(until) : Limits.whileReachable(until);
        return router.callForSaga(
                limits, node -> http.sendForText(request.method(), node, request.target(), request.headers()));
    }
}
