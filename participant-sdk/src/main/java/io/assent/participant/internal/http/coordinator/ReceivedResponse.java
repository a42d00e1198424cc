package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.transport.ProxyPages;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.util.StringUtils;
import tools.jackson.core.JacksonException;

/**
 * A complete response from one coordinator. Reading it returns the result, or throws an exception that tells a final
 * rejection from a failure that a retry may overcome.
 *
 * @param head the status and the headers
 */
record ReceivedResponse(HttpResponse<?> head, String body) {

    private static final int MAX_QUOTED_LENGTH = 500;

    /** Returns the JSON body of a successful response, and throws for any other. */
    <T> Response<T> readJson(Class<T> type) {
        if (!HttpStatusCode.valueOf(head.statusCode()).is2xxSuccessful()) {
            throw toException(
                    HttpMethod.valueOf(head.request().method()),
                    head.uri(),
                    readProblem(),
                    header(HttpHeaders.RETRY_AFTER));
        }
        T parsed = parseJson(type);
        if (parsed == null) {
            throw new NoResponseException(head.uri() + ": empty response", Duration.ZERO, null);
        }
        return new Response<>(parsed, leader());
    }

    /**
     * Returns the status and the text of any response that a retry would not change, even of a rejection.
     *
     * @param url the URL of the node, for the message of the exception
     * @throws NoResponseException for a proxy's error page or a transient status
     */
    Response<TextRequests.Reply> readText(URI url) {
        int status = head.statusCode();
        if (ProxyPages.isProxyPage(status, header(HttpHeaders.CONTENT_TYPE), body)) {
            throw new NoResponseException(url.getAuthority() + ": " + ProxyPages.describe(status), Duration.ZERO, null);
        }
        String text = isProblem() ? String.valueOf(readProblem().detail()) : body;
        if (isTransient(status)) {
            throw new NoResponseException(
                    url.getAuthority() + ": status " + status + ", " + StringUtils.truncate(text, MAX_QUOTED_LENGTH),
                    parseRetryAfter(header(HttpHeaders.RETRY_AFTER)),
                    null);
        }
        return new Response<>(new TextRequests.Reply(status, text, isProblem(), header(LraHeaders.REASON)), leader());
    }

    private static boolean isTransient(int status) {
        return (HttpStatusCode.valueOf(status).is5xxServerError() && status != HttpStatus.NOT_IMPLEMENTED.value())
                || status == HttpStatus.TOO_MANY_REQUESTS.value();
    }

    /**
     * Translates a problem response into an exception.
     *
     * @param retryAfter the response's retry delay in seconds, or null
     * @return a {@link CoordinatorRefusedException} if the rejection is permanent, otherwise a
     *     {@link NoResponseException}
     */
    static RuntimeException toException(HttpMethod method, URI url, ProblemView problem, @Nullable String retryAfter) {
        ProblemType type = ProblemType.ofUrn(problem.type()).orElse(null);
        String message = url + ": status " + problem.status() + ", " + problem.detail();
        if (type == ProblemType.OVERLOADED) {
            return NoResponseException.overloaded(message, parseRetryAfter(retryAfter));
        }
        // Without a known type, a 4xx status may come from a proxy or a wrong address, so another node may still serve
        // the request.
        boolean finalRejection =
                type != null && HttpStatusCode.valueOf(problem.status()).is4xxClientError();
        return finalRejection
                ? new CoordinatorRefusedException(method + " " + url.getPath(), problem.status(), problem)
                : new NoResponseException(message, parseRetryAfter(retryAfter), null);
    }

    private boolean isProblem() {
        return WireJson.isProblem(header(HttpHeaders.CONTENT_TYPE));
    }

    /** Returns the problem details of an error response, or a substitute if it has none. */
    private ProblemView readProblem() {
        if (isProblem()) {
            ProblemView problem = parseJson(ProblemView.class);
            if (problem != null && problem.type() != null) {
                return problem;
            }
        }
        String detail = "the response is not from Assent. Check that this is the base URL of a coordinator";
        return ProblemView.blank(head.statusCode(), "Status " + head.statusCode(), detail, null);
    }

    private <T> @Nullable T parseJson(Class<T> type) {
        try {
            return body.isEmpty() ? null : WireJson.MAPPER.readValue(body, type);
        } catch (JacksonException e) {
            throw new NoResponseException(head.uri() + ": unreadable response", Duration.ZERO, e);
        }
    }

    private Optional<URI> leader() {
        return CoordinatorHttp.url(header(Headers.LEADER));
    }

    private @Nullable String header(String name) {
        return head.headers().firstValue(name).orElse(null);
    }

    private static Duration parseRetryAfter(@Nullable String seconds) {
        try {
            return seconds == null ? Duration.ZERO : Duration.ofSeconds(Integer.parseUnsignedInt(seconds.trim()));
        } catch (NumberFormatException e) {
            return Duration.ZERO;
        }
    }
}
