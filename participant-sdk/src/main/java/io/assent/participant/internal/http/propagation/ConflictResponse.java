package io.assent.participant.internal.http.propagation;

import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A problem response that may report that another instance must take the call, or that the branch is lost.
 *
 * @param type the problem's type, or null if it is not one of Assent's
 * @param instanceUrl the URI of the same call at another instance, or null if the problem names no usable one
 */
record ConflictResponse(
        @Nullable ProblemType type, @Nullable URI instanceUrl) {

    /** The maximum number of bytes to read from the body. */
    static final int MAX_BODY_BYTES = 64 * 1024;

    private static final JsonMapper JSON = JsonMapper.builder().build();

    /** Returns whether a response can be such a problem. */
    static boolean isPossible(int status, HttpHeaders headers) {
        return (status == HttpStatus.CONFLICT.value()
                        || (status == HttpStatus.SERVICE_UNAVAILABLE.value()
                                && headers.get(Headers.RESEND) != null
                                && headers.get(Headers.BRANCH) == null))
                && MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(headers.getContentType());
    }

    /** Parses the body of the response to a request for this URI. */
    static ConflictResponse read(byte[] body, URI requested) {
        JsonNode problem = problem(body);
        return new ConflictResponse(
                ProblemType.ofUrn(problem.path("type").asString("")).orElse(null),
                resolveHolderUrl(problem, requested));
    }

    private static JsonNode problem(byte[] body) {
        try {
            return JSON.readTree(body);
        } catch (JacksonException e) {
            return JSON.missingNode();
        }
    }

    private static @Nullable URI resolveHolderUrl(JsonNode problem, URI requested) {
        try {
            URI holder = URI.create(problem.path("instanceUrl").asString(""));
            // A gateway may have stripped a prefix. The instance behind it expects the path without that prefix.
            String received = problem.path("instance").asString("");
            String path = received.startsWith("/") && requested.getRawPath().endsWith(received)
                    ? received
                    : requested.getRawPath();
            String query = requested.getRawQuery() == null ? "" : "?" + requested.getRawQuery();
            return isSafeTarget(holder, requested)
                    ? URI.create(holder.toString().replaceAll("/+$", "") + path + query)
                    : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Allows only a plain base URL and no downgrade from TLS, because the request contains user credentials. */
    private static boolean isSafeTarget(URI holder, URI requested) {
        boolean http = "http".equalsIgnoreCase(holder.getScheme()) && "http".equalsIgnoreCase(requested.getScheme());
        return holder.getHost() != null
                && holder.getRawUserInfo() == null
                && holder.getRawQuery() == null
                && holder.getRawFragment() == null
                && (http || "https".equalsIgnoreCase(holder.getScheme()));
    }
}
