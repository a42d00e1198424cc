package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/** Translates the events of an HTTP request for its {@link OutgoingCall}, whose methods have the same names. */
record HttpCall(OutgoingCall rules) implements AutoCloseable {

    private static final Pattern BOUNDARY = Pattern.compile("(?i)^multipart/.*boundary=\"?([^\";]+)");

    URI originalUri() {
        return rules.request().uri();
    }

    URI uri() {
        return rules.uri();
    }

    Duration pause() {
        return rules.pause();
    }

    void beforeSend(HttpHeaders headers) {
        rules.beforeSend(new RequestHeaders(headers));
    }

    /** Combines {@link #beforeSend(HttpHeaders)} and {@link #beforeWrite}, for a client that has the whole body, if any. */
    void beforeSend(HttpHeaders headers, byte @Nullable [] body) {
        beforeSend(headers);
        beforeWrite(headers, body == null ? new byte[0] : body);
    }

    /** The body is null if it is streamed. */
    void beforeWrite(HttpHeaders headers, byte @Nullable [] body) {
        rules.beforeWrite(new RequestHeaders(headers), () -> body == null ? null : withoutBoundary(headers, body));
    }

    /** Removes the random boundary of a multipart body, which would make each attempt look like another request. */
    private static byte[] withoutBoundary(HttpHeaders headers, byte[] body) {
        Matcher boundary = BOUNDARY.matcher(String.valueOf(headers.getFirst(HttpHeaders.CONTENT_TYPE)));
        return boundary.find()
                ? new String(body, StandardCharsets.ISO_8859_1)
                        .replace(boundary.group(1), "")
                        .getBytes(StandardCharsets.ISO_8859_1)
                : body;
    }

    /** Only the body tells the type of a problem, so a response may report any type that has its status. */
    ResponseHandling onResponse(int status, HttpHeaders headers) {
        return rules.onResponse(new CallResult.Response(
                HttpStatuses.of(status),
                headers::getOrEmpty,
                type -> type.status() == status && ProblemDetails.isProblem(headers)));
    }

    ErrorHandling onProblem(byte[] body, HttpHeaders sent) {
        return rules.onProblem(ProblemDetails.read(body, uri()), sent::getOrEmpty);
    }

    ErrorHandling onFailure(Throwable failure) {
        return rules.onFailure(
                ConnectFailures.isConnectFailure(failure)
                        ? new CallResult.NeverSent(failure)
                        : new CallResult.Lost(failure));
    }

    @Nullable
    Runnable bodyFailureHandler() {
        return rules.bodyFailureHandler();
    }

    @Override
    public void close() {
        rules.close();
    }

    private record RequestHeaders(HttpHeaders headers) implements CallHeaders.Writable {

        @Override
        public List<String> all(String name) {
            return headers.getOrEmpty(name);
        }

        @Override
        public void set(String name, String value) {
            headers.set(name, value);
        }

        @Override
        public void remove(String name) {
            headers.remove(name);
        }
    }
}
