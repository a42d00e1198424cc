package io.assent.protocol;

import io.assent.protocol.api.ProblemType;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A status, header, abort reason or reply that the reference documents.
 *
 * @param response a status with an optional problem type, such as {@code 409 not-active}, or a kind and a name, such as
 *     {@code header Location}
 */
public record DocumentedResponse(String response) {

    private static final Pattern STATUS = Pattern.compile("^\\d{3}");

    /** Returns the problem type that follows the status, if there is one. */
    public Optional<ProblemType> problem() {
        return STATUS.matcher(response)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .flatMap(this::nameOf)
                .map(name -> ProblemType.ofUrn("urn:assent:problem:" + name)
                        .orElseThrow(() -> new AssertionError("Unknown problem type: " + name)));
    }

    /** Returns the rest of the response if it starts with the given kind, such as {@code header}. */
    Optional<String> nameOf(String kind) {
        return response.startsWith(kind + " ") ? Optional.of(response.substring(kind.length() + 1)) : Optional.empty();
    }
}
