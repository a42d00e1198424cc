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
                    + " contains an underscore, which is not valid in a URL. Use its IP address or another"
                    + " name, such as an alias with a hyphen.");
        }
        boolean http = "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
        if (!http
                || url.getHost() == null
                || url.getRawUserInfo() != null
                || url.getRawQuery() != null
                || url.getRawFragment() != null) {
            throw new IllegalArgumentException(property + ": " + url + " is not a valid base URL of " + service
                    + ". Use a URL such as http://127.0.0.1:8081.");
        }
    }
}
