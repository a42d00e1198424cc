package io.assent.participant.internal.http;

import java.net.URI;

/** Validates the base URLs of coordinators and services. */
public final class BaseUrls {

    private BaseUrls() {}

    /** Returns whether the URL uses HTTP or HTTPS, has a host, and has no user information, query or fragment. */
    public static boolean isValid(URI url) {
        return ("http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme()))
                && url.getHost() != null
                && url.getRawUserInfo() == null
                && url.getRawQuery() == null
                && url.getRawFragment() == null;
    }

    /**
     * Checks the value of a property.
     *
     * @param service the kind of service for the error message, such as "a coordinator"
     * @throws IllegalArgumentException if the URL is not valid
     */
    public static void check(String property, URI url, String service) {
        if (!isValid(url) && url.toString().contains("@")) {
            // This message does not quote the URL, which may contain a password.
            throw new IllegalArgumentException(property + ": the base URL of " + service
                    + " must not contain a user or a password. Remove them, and set assent.security.secret.");
        }
        if (url.getHost() == null && String.valueOf(url.getRawAuthority()).contains("_")) {
            throw new IllegalArgumentException(property + ": the host of " + url
                    + " contains an underscore, which is not valid in a URL. Use its IP address or another"
                    + " name, such as an alias with a hyphen.");
        }
        if (!isValid(url)) {
            throw new IllegalArgumentException(property + ": " + url + " is not a valid base URL of " + service
                    + ". Use a URL such as http://127.0.0.1:8081.");
        }
    }
}
