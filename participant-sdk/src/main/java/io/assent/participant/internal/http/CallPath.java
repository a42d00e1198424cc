package io.assent.participant.internal.http;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the way that a call and its answer take: method, host, and the path in which a star stands for each variable.
 * Calls of one name are expected to meet the same gateways.
 */
final class CallPath {

    /** Words have no digits, but for the version of an API. */
    private static final Pattern ID = Pattern.compile("(?!v\\d{1,3}$).*[0-9%@=].*|.{41,}");

    private static final String ANY = "*";

    private CallPath() {}

    /** The name of the way of this request. */
    static String of(String method, URI uri, @Nullable String uriTemplate) {
        List<String> segments = segments(uri.getRawPath() == null ? "" : uri.getRawPath());
        List<String> template = uriTemplate != null ? segments(uriTemplate.replaceFirst("[?#].*", "")) : List.of();
        // The template may lack what the client puts before it, so the two are laid side by side from their ends.
        int shift = template.size() - segments.size();
        List<String> name = new ArrayList<>();
        for (int i = 0; i < segments.size(); i++) {
            String segment = segments.get(i);
            boolean variable =
                    i > 0 && i + shift >= 0 && template.get(i + shift).contains("{");
            name.add(variable || ID.matcher(segment).matches() ? ANY : segment);
        }
        return method + " " + uri.getScheme() + "://" + uri.getRawAuthority() + String.join("/", name);
    }

    private static List<String> segments(String path) {
        return List.of(path.split("/", -1));
    }
}
