package io.assent.coordinator.routing;

import io.assent.protocol.api.Headers;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.util.WebUtils;

/**
 * An API request in a form that can be forwarded to another node.
 *
 * @param target the path and query
 * @param headers the request headers that affect the response
 * @param content supplies the body, which is empty if there is none
 * @param forwarded whether another node has forwarded the request; such a request is never forwarded again
 */
public record IncomingRequest(
        String method, String target, SortedMap<String, String> headers, Supplier<byte[]> content, boolean forwarded) {

    /** The request headers that are forwarded. They include the caller's credential. */
    private static final List<String> FORWARDED_HEADERS = List.of(
            HttpHeaders.CONTENT_TYPE,
            HttpHeaders.ACCEPT,
            HttpHeaders.AUTHORIZATION,
            Headers.CALLER,
            Headers.IDEMPOTENCY_KEY);

    /** Captures a servlet request. Its body, if any, must have been buffered in a {@link BufferedRequest}. */
    public static IncomingRequest of(HttpServletRequest request) {
        SortedMap<String, String> headers = new TreeMap<>();
        for (String name : FORWARDED_HEADERS) {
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

    /** Returns a copy without the {@code Accept} header, for when this node needs another format than the caller. */
    public IncomingRequest inAnyForm() {
        SortedMap<String, String> own = new TreeMap<>(headers);
        own.remove(HttpHeaders.ACCEPT);
        return new IncomingRequest(method, target, own, content, forwarded);
    }

    /** Returns a copy that also forwards the named headers of the request, with repeated ones joined by commas. */
    public IncomingRequest withHeaders(HttpServletRequest request, List<String> names) {
        SortedMap<String, String> own = new TreeMap<>(headers);
        for (String name : names) {
            List<String> values = Collections.list(request.getHeaders(name));
            if (!values.isEmpty()) {
                own.put(name, String.join(",", values));
            }
        }
        return new IncomingRequest(method, target, own, content, forwarded);
    }

    /** Returns a copy that names the group which must handle it. */
    public IncomingRequest toGroup(int group) {
        SortedMap<String, String> own = new TreeMap<>(headers);
        own.put(Headers.GROUP, Integer.toString(group));
        return new IncomingRequest(method, target, own, content, forwarded);
    }

    /**
     * Creates the request for one item of this batch request, with the same caller.
     *
     * @param key the item's idempotency key, or {@code null}
     * @param ownBody supplies the item's body; invoked only if the item is forwarded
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

    /** Returns the method and target. Omits the headers, because they contain the caller's credential. */
    @Override
    public String toString() {
        return method + " " + target;
    }
}
