package io.assent.participant.internal.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.util.StringUtils;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Provides the JSON mapper for the participant protocol and the coordinators' API, independent of the application's
 * JSON configuration.
 */
public final class WireJson {

    /** Ignores unknown fields, and omits null ones. */
    public static final JsonMapper MAPPER = JsonMapper.builder()
            .changeDefaultPropertyInclusion(all -> all.withValueInclusion(JsonInclude.Include.NON_NULL))
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES) // Later coordinators add fields.
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .build();

    private WireJson() {}

    /** Returns whether a response with this content type has problem details. */
    public static boolean isProblem(@Nullable String contentType) {
        return StringUtils.startsWithIgnoreCase(contentType, MediaType.APPLICATION_PROBLEM_JSON_VALUE);
    }
}
