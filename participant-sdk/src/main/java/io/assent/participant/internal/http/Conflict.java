package io.assent.participant.internal.http;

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
 * A problem response with status 409, which may report that another instance holds the branch or that the branch is
 * lost.
 *
 * @param holderUrl the URI of the same call at the instance that holds the branch, or null if the problem has another
 *     type or names no usable instance
 * @param lost whether the branch with the earlier work is gone, so that the transaction can only abort
 */
record Conflict(@Nullable URI holderUrl, boolean lost) {

    /** The maximum number of bytes to read from the body. */
    static final int MAX_BODY_BYTES = 64 * 1024;

    private static final JsonMapper JSON = JsonMapper.builder().build();

    /** Returns whether a response can be such a problem. */
    static boolean isPossible(int status, HttpHeaders headers) {
        return status == HttpStatus.CONFLICT.value()
                && MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(headers.getContentType());
    }

    /** Parses the body of the response to a request for this URI. */
    static Conflict read(byte[] body, URI requested) {
        JsonNode problem = problem(body);
        String type = problem.path("type").asString("");
        return new Conflict(
                type.equals(ProblemType.BRANCH_ELSEWHERE.urn()) ? resolveHolderUrl(problem, requested) : null,
                type.equals(ProblemType.BRANCH_LOST.urn()));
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
            return isSafeTarget(holder, requested) ? URI.create(Coordinators.base(holder) + path + query) : null;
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
