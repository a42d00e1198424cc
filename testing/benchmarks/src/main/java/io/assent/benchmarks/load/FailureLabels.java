package io.assent.benchmarks.load;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Derives short labels for failed requests. */
final class FailureLabels {

    private static final JsonMapper JSON = JsonMapper.builder().build();
    private static final String PREFIX = "urn:assent:problem:";

    private FailureLabels() {}

    /** Returns the problem type without its prefix, or the status code if there is no problem type. */
    static String of(HttpCalls.Response response) {
        String type = typeOf(response.body());
        return type.startsWith(PREFIX) ? type.substring(PREFIX.length()) : "status " + response.status();
    }

    private static String typeOf(String body) {
        try {
            return JSON.readTree(body).path("type").asString("");
        } catch (JacksonException e) {
            return "";
        }
    }

    static String of(Exception failure) {
        return failure.getClass().getSimpleName();
    }
}
