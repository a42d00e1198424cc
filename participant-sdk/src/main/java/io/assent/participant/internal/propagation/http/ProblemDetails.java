package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.http.BaseUrls;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.propagation.ReceivedProblem;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.Urls;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Reads the problem details (RFC 9457) with which a called service has rejected an HTTP request. */
final class ProblemDetails {

    /** The maximum number of bytes to read from the body. */
    static final int MAX_BODY_BYTES = 64 * 1024;

    private ProblemDetails() {}

    static boolean isProblem(HttpHeaders headers) {
        return WireJson.isProblem(headers.getFirst(HttpHeaders.CONTENT_TYPE));
    }

    /**
     * Reassembles the body for the application.
     *
     * @param read the bytes that the SDK has read from it, at most {@link #MAX_BODY_BYTES}
     * @param rest the stream from which it has read them
     */
    static InputStream wholeBody(byte[] read, InputStream rest) {
        InputStream start = new ByteArrayInputStream(read);
        return read.length < MAX_BODY_BYTES ? start : new SequenceInputStream(start, rest);
    }

    /** Parses the body of the response to a request for this URI. */
    static ReceivedProblem read(byte[] body, URI requested) {
        JsonNode problem = parse(body);
        return new ReceivedProblem(
                ProblemType.ofUrn(problem.path("type").asString("")).orElse(null),
                urlAtOtherInstance(problem, requested),
                problem.path("transaction").asString(""));
    }

    private static JsonNode parse(byte[] body) {
        try {
            return WireJson.MAPPER.readTree(body);
        } catch (JacksonException e) {
            return WireJson.MAPPER.missingNode();
        }
    }

    /** Combines the base URL that the problem names with the request's path and query. */
    private static @Nullable URI urlAtOtherInstance(JsonNode problem, URI requested) {
        try {
            URI baseUrl = URI.create(problem.path("instanceUrl").asString(""));
            String path = pathAtInstance(problem, requested);
            String query = requested.getRawQuery() == null ? "" : "?" + requested.getRawQuery();
            return isSafeTarget(baseUrl, requested)
                    ? URI.create(Urls.trimTrailingSlashes(baseUrl.toString()) + path + query)
                    : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Returns the path for a call that goes directly to an instance. A gateway may have stripped a prefix from the
     * requested path, and the instances behind it expect the path without that prefix. The problem's standard field
     * {@code instance}, which is unrelated to {@code instanceUrl}, has the path that the service received.
     */
    private static String pathAtInstance(JsonNode problem, URI requested) {
        String received = problem.path("instance").asString("");
        return received.startsWith("/") && requested.getRawPath().endsWith(received)
                ? received
                : requested.getRawPath();
    }

    /** Allows only a plain base URL and no downgrade from TLS, because the request contains user credentials. */
    private static boolean isSafeTarget(URI baseUrl, URI requested) {
        return BaseUrls.isValid(baseUrl)
                && ("https".equalsIgnoreCase(baseUrl.getScheme()) || "http".equalsIgnoreCase(requested.getScheme()));
    }
}
