package io.assent.transport;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells a coordinator's response from a page that a proxy in front of it has produced. Such a page says nothing about the
 * request, which may or may not have arrived, so it counts as no response.
 */
public final class ProxyPages {

    /** The bodies of the LRA protocol's 404, in every release: a sentence about the saga, or its state. */
    private static final Pattern SAGA_NOT_FOUND =
            Pattern.compile("The saga |(Active|Clos(ing|ed)|Cancel(ling|led)|FailedTo(Close|Cancel))$");

    private ProxyPages() {}

    /**
     * Returns whether no coordinator sends such a response to a request of its API. Its errors are problem details, except
     * for three statuses of the LRA protocol, which are plain text.
     */
    public static boolean isProxyPage(int status, @Nullable String contentType, String body) {
        String type = contentType == null ? "" : contentType.toLowerCase(Locale.ROOT);
        if (type.startsWith("text/html") || status == 502 || status == 504) {
            return true;
        }
        if (status / 100 == 2 || type.startsWith("application/problem+json")) {
            return false;
        }
        return switch (status) {
            case 404 -> !SAGA_NOT_FOUND.matcher(body.strip()).lookingAt();
            case 409, 412 -> false;
            default -> true;
        };
    }

    /** Describes a proxy's page for an error message. */
    public static String describe(int status) {
        return "status " + status + ", the response is not from Assent. Check the URL, and any proxy in front of it";
    }
}
