package io.assent.coordinator.routing;

import io.assent.protocol.api.Headers;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.util.WebUtils;

/**
 * A request to the API in the form in which another node can be asked the same.
 *
 * @param target path and query
 * @param headers what the caller said that matters to the answer
 * @param content gives the body; empty when there is none
 * @param forwarded whether another node passed it on already; it is never passed on again
 */
public record IncomingRequest(
        String method, String target, SortedMap<String, String> headers, Supplier<byte[]> content, boolean forwarded) {

    /** What a caller says that matters to the answer; the secret is one of them. */
    private static final List<String> PASSED_ON = List.of(
            HttpHeaders.CONTENT_TYPE,
            HttpHeaders.ACCEPT,
            HttpHeaders.AUTHORIZATION,
            Headers.CALLER,
            Headers.IDEMPOTENCY_KEY);

    /** The request as the container has it; its body was buffered before. */
    public static IncomingRequest of(HttpServletRequest request) {
        SortedMap<String, String> headers = new TreeMap<>();
        for (String name : PASSED_ON) {
            String value = request.getHeader(name);
            if (value != null) {
                headers.put(name, value);
            }
        }
        String query = request.getQueryString();
        @Nullable BufferedRequest buffered = WebUtils.getNativeRequest(request, BufferedRequest.class);
        return new IncomingRequest(
                request.getMethod(),
                request.getRequestURI() + (query == null ? "" : "?" + query),
                headers,
                buffered == null ? () -> new byte[0] : buffered::body,
                request.getHeader(Headers.FORWARDED) != null);
    }

    /** The same request, for whoever needs another form of answer than the caller. */
    public IncomingRequest inAnyForm() {
        SortedMap<String, String> own = new TreeMap<>(headers);
        own.remove(HttpHeaders.ACCEPT);
        return new IncomingRequest(method, target, own, content, forwarded);
    }

    /**
     * One of several requests that came as one, from the same caller.
     *
     * @param key its idempotency key, or null
     * @param ownBody written only if another node must be asked
     */
    public IncomingRequest part(String path, @Nullable String key, Supplier<byte[]> ownBody) {
        SortedMap<String, String> own = new TreeMap<>(headers);
        own.put(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON_VALUE);
        own.remove(HttpHeaders.ACCEPT);
        own.remove(Headers.IDEMPOTENCY_KEY);
        if (key != null) {
            own.put(Headers.IDEMPOTENCY_KEY, key);
        }
        return new IncomingRequest("POST", path, own, ownBody, forwarded);
    }

    /** Never shows the headers: the secret is among them. */
    @Override
    public String toString() {
        return method + " " + target;
    }
}
