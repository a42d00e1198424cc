package io.assent.cli.client;

import org.jspecify.annotations.Nullable;

/**
 * A request to the REST API.
 *
 * @param target the encoded path and query
 * @param body the value to send as JSON, or null
 * @param changes whether the request has an effect, which a lost response leaves unknown
 */
public record Request(
        String method, String target, @Nullable Object body, boolean changes) {

    public static Request get(String target) {
        return new Request("GET", target, null, false);
    }

    /** Returns a POST request that changes nothing. */
    public static Request query(String target, @Nullable Object body) {
        return new Request("POST", target, body, false);
    }

    public static Request change(String method, String target, @Nullable Object body) {
        return new Request(method, target, body, true);
    }
}
