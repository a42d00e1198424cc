package io.assent.transport;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells a coordinator's response from a page that a proxy in front of it has produced. Such a page says nothing about the
 * request, which may or may not have arrived, so it counts as no response.
 */
public final class ProxyPages {

    /** The plain text of the LRA protocol's errors, in every release: a sentence, a step's link, or a state. */
    private static final Pattern LRA_ERROR = Pattern.compile("The (saga|outcome of the saga|time limit) |https?://"
            + "|(Active|Clos(ing|ed)|Cancel(ling|led)|FailedTo(Close|Cancel))$");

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
        boolean lraStatus = status == 404 || status == 409 || status == 412;
        return !(lraStatus && LRA_ERROR.matcher(body.strip()).lookingAt());
    }

    /** Describes a proxy's page for an error message. */
    public static String describe(int status) {
        return "status " + status + ", the response is not from Assent. Check the URL, and any proxy in front of it";
    }
}
