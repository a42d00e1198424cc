package io.assent.coordinator.rest;

import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.AccessRefusedException;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.ErrorResponse;
import tools.jackson.core.JacksonException;

/**
 * Creates error responses as problem details (RFC 9457) whose {@code detail} says what to do next. Transient problem
 * types also carry a {@code Retry-After} header.
 */
final class ProblemResponses {

    private static final Logger LOG = LoggerFactory.getLogger(ProblemResponses.class);

    private ProblemResponses() {}

    /**
     * Creates the response for a problem.
     *
     * @param headers additional headers; modified by this method
     * @param instance the request path
     */
    static ResponseEntity<ProblemView> answer(Problem problem, HttpHeaders headers, String instance) {
        int status = problem.type().status();
        if (status == HttpStatus.TOO_MANY_REQUESTS.value() || status == HttpStatus.SERVICE_UNAVAILABLE.value()) {
            // Add jitter, so that rejected callers do not all retry at the same time.
            headers.set(HttpHeaders.RETRY_AFTER, ThreadLocalRandom.current().nextBoolean() ? "1" : "2");
        }
        headers.setContentType(MediaType.APPLICATION_PROBLEM_JSON);
        return new ResponseEntity<>(problem.toView(instance), headers, status);
    }

    /**
     * Creates the response to a request that failed with an exception.
     *
     * @param method the request method
     * @param path the request path
     */
    static ResponseEntity<ProblemView> of(Exception failure, String method, String path) {
        return switch (failure) {
            case RefusedRequestException e -> answer(e.problem(), new HttpHeaders(), path);
            case AccessRefusedException e ->
                answer(Problem.of(e.type(), String.valueOf(e.getMessage())), new HttpHeaders(), path);
            case HttpMessageNotReadableException e ->
                answer(UnreadableBody.explain(e.getCause()), new HttpHeaders(), path);
            case JacksonException e -> answer(UnreadableBody.explain(e), new HttpHeaders(), path);
            case NoLeaderException e -> noLeader(e, method.equals("GET"), path);
            case ErrorResponse e -> blank(e.getStatusCode().value(), e.getHeaders(), path);
            default -> {
                LOG.error("A request failed: method={} path={}", method, path, failure);
                yield blank(HttpStatus.INTERNAL_SERVER_ERROR.value(), new HttpHeaders(), path);
            }
        };
    }

    private static ResponseEntity<ProblemView> noLeader(NoLeaderException e, boolean read, String path) {
        HttpHeaders headers = new HttpHeaders();
        if (e.leader() != null) {
            headers.set(Headers.LEADER, e.leader());
        }
        String advice = read
                ? "Repeat the request after Retry-After, here or at another node; with consistency=local this node"
                        + " answers from its own copy."
                : "Nothing is known of its effect here. Repeat the same request after Retry-After, here or at another"
                        + " node.";
        return answer(Problem.of(ProblemType.NO_QUORUM, e.getMessage() + ". " + advice), headers, path);
    }

    /**
     * Creates a response of type {@code about:blank}, for errors that the status alone describes (RFC 9457 section
     * 4.2.1).
     *
     * @param headers additional headers, which are copied
     * @param instance the request path
     */
    static ResponseEntity<ProblemView> blank(int status, HttpHeaders headers, String instance) {
        HttpHeaders all = new HttpHeaders();
        all.putAll(headers);
        all.setContentType(MediaType.APPLICATION_PROBLEM_JSON);
        return ResponseEntity.status(status).headers(all).body(view(status, instance));
    }

    /** Creates a response body of type {@code about:blank}. */
    static ProblemView view(int status, @Nullable String instance) {
        HttpStatus known = HttpStatus.resolve(status);
        String title = known == null ? "Error" : known.getReasonPhrase();
        return ProblemView.blank(status, title, explain(status, title), instance);
    }

    private static String explain(int status, String title) {
        return switch (status) {
            case 404 -> "There is nothing at this path. The paths of the API are listed at /v3/api-docs.";
            case 405 -> "This path does not take this method; the header Allow names those that it takes.";
            case 406 -> "Answers are application/json and errors application/problem+json; accept both.";
            case 415 -> "Send the body as JSON, with Content-Type: application/json.";
            case 500 ->
                "The coordinator failed inside; what the request did is not known. Read the transaction before you act,"
                        + " or repeat the same commit, abort or keyed begin, which is safe. The log of this node tells"
                        + " more.";
            default -> "The request was refused: " + title + ". Correct it and send it again.";
        };
    }
}
