package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.call.CallRequest;
import java.net.URI;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Derives a key for the route of a call and its response from the method, the host and the path, with each path
 * variable replaced by an asterisk. Calls with the same key are assumed to pass through the same gateways.
 */
final class CallPath {

    /** Matches segments that look like ids. Fixed segments are assumed to have no digits, except an API version. */
    private static final Pattern ID = Pattern.compile("(?!v\\d{1,3}$).*[0-9%@=].*|.{41,}");

    private static final Pattern QUERY = Pattern.compile("[?#]");

    private CallPath() {}

    /** Returns the route key of a request. */
    static String of(String method, URI uri, @Nullable String uriTemplate) {
        String[] segments = (uri.getRawPath() == null ? "" : uri.getRawPath()).split("/", -1);
        String[] template = uriTemplate != null ? QUERY.split(uriTemplate, 2)[0].split("/", -1) : new String[0];
        // The template may lack the client's base path, so the two are aligned at their ends.
        int shift = template.length - segments.length;
        for (int i = 0; i < segments.length; i++) {
            boolean variable = i > 0 && i + shift >= 0 && template[i + shift].contains("{");
            if (variable || ID.matcher(segments[i]).matches()) {
                segments[i] = "*";
            }
        }
        return method + " " + CallRequest.originOf(uri) + String.join("/", segments);
    }
}
