package io.assent.participant.autoconfigure;

import java.net.URI;

/** Validates base URLs in configuration properties. */
final class BaseUrls {

    private BaseUrls() {}

    /**
     * Checks that the URL is a valid HTTP or HTTPS base URL.
     *
     * @param property the full name of the property
     * @param service the kind of service for the error message, such as "a coordinator"
     * @throws IllegalArgumentException if the URL is not valid
     */
    static void check(String property, URI url, String service) {
        String authority = url.getRawAuthority();
        if (url.getHost() == null && authority != null && authority.contains("_")) {
            throw new IllegalArgumentException(property + ": the host of " + url
                    + " has an underscore in its name, which URLs do not allow. Give it another name, such as an alias"
                    + " with a hyphen, or its address");
        }
        boolean http = "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
        if (!http
                || url.getHost() == null
                || url.getRawUserInfo() != null
                || url.getRawQuery() != null
                || url.getRawFragment() != null) {
            throw new IllegalArgumentException(
                    property + ": " + url + " is not the base URL of " + service + ", as http://127.0.0.1:8081 is");
        }
    }
}
