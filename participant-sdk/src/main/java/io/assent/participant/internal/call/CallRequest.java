package io.assent.participant.internal.call;

import java.net.URI;
import java.util.function.Function;

/**
 * A request that the application is about to send.
 *
 * @param method the kind of request in messages, such as {@code POST}
 * @param uri the target that the application has named
 * @param mayWrite false if the request is declared to change nothing
 * @param routes returns a key for the route of the request when it is sent to a URI. Requests with the same key are
 *     assumed to pass through the same gateways
 */
public record CallRequest(String method, URI uri, boolean mayWrite, Function<URI, String> routes) {

    /** Returns the scheme, the host and the port of a URI, without user information. */
    public static String originOf(URI uri) {
        String authority = String.valueOf(uri.getRawAuthority());
        return uri.getScheme() + "://" + authority.substring(authority.lastIndexOf('@') + 1);
    }

    /** Returns the {@linkplain #originOf origin} of the target. */
    public String origin() {
        return originOf(uri);
    }
}
