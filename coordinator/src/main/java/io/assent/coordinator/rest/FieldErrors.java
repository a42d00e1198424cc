package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView.FieldError;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects what is wrong with a request, so that the caller is told of all its wrong fields at once. */
public final class FieldErrors {

    private static final int SHOWN = 5;

    private final List<FieldError> errors = new ArrayList<>();
    private ProblemType type = ProblemType.ENDPOINT_NOT_ALLOWED;

    /** Notes a wrong field; the message follows the field's name, as "must not be negative". */
    public void add(String field, String message) {
        type = ProblemType.INVALID_REQUEST;
        errors.add(new FieldError(field, message));
    }

    /** Notes a wrong field unless the condition holds. */
    public void require(boolean holds, String field, String message) {
        if (!holds) {
            add(field, message);
        }
    }

    /** Notes a text that is longer than allowed. */
    void requireLength(@Nullable String text, int longest, String field) {
        int length = text == null ? 0 : text.codePointCount(0, text.length());
        if (length > longest) {
            add(field, "has " + length + " characters and may have " + longest);
        }
    }

    /** Notes a duration that is shorter or longer than allowed. */
    void requireBetween(Duration duration, Duration shortest, Duration longest, String field) {
        if (duration.compareTo(shortest) < 0 || duration.compareTo(longest) > 0) {
            add(field, "must lie between " + shortest + " and " + longest);
        }
    }

    /** Records a well-formed URL that this node is not permitted to call. */
    void addForbiddenEndpoint(String field, String message) {
        errors.add(new FieldError(field, message));
    }

    /** Notes a URL that may not be called. */
    void requireAllowed(@Nullable String url, AllowedEndpoints endpoints, String field) {
        if (url == null) {
            return;
        }
        endpoints.refuses(url).ifPresent(refused -> {
            if (refused.kind() == AllowedEndpoints.Refusal.NOT_A_URL) {
                add(field, refused.sentence());
            } else {
                addForbiddenEndpoint(field, refused.sentence());
            }
        });
    }

    /**
     * Reads an ISO-8601 duration.
     *
     * @return the duration, or {@code fallback} when the text is null or wrong; a wrong one is noted
     */
    Duration duration(@Nullable String text, Duration fallback, String field) {
        if (text == null) {
            return fallback;
        }
        try {
            return Duration.parse(text);
        } catch (DateTimeException e) {
            add(field, "must be an ISO-8601 duration such as PT30S");
            return fallback;
        }
    }

    /**
     * Reads the name of a constant.
     *
     * @return the constant, or null when the text is null or no name of one; the latter is noted
     */
    public <E extends Enum<E>> @Nullable E constant(@Nullable String text, E[] allowed, String field) {
        if (text == null) {
            return null;
        }
        for (E constant : allowed) {
            if (constant.name().equals(text)) {
                return constant;
            }
        }
        add(field, Arrays.stream(allowed).map(Enum::name).collect(Collectors.joining(", ", "must be one of ", "")));
        return null;
    }

    /** Notes all that another one has. */
    void addAll(FieldErrors others) {
        errors.addAll(others.errors);
    }

    boolean isEmpty() {
        return errors.isEmpty();
    }

    /** The wrong fields in words, the first ones of many. */
    @Override
    public String toString() {
        return errors.stream()
                .limit(SHOWN)
                .map(error -> error.field() + " " + error.message())
                .collect(Collectors.joining("; ", "", errors.size() > SHOWN ? "; …" : ""));
    }

    /**
     * Ends the request if anything was noted.
     *
     * @throws RefusedRequestException when a field is wrong
     */
    public void throwIfAny() {
        if (!errors.isEmpty()) {
            throw RefusedRequestException.ofFields(type, List.copyOf(errors));
        }
    }
}
