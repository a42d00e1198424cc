package io.assent.coordinator.rest;

import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;

/** Describes why a request body could not be parsed, in terms of the API's fields rather than the parser's types. */
final class UnreadableBody {

    private static final Pattern DURATION_FIELD =
            Pattern.compile("(requests\\[\\d+]\\.(begin|commit)\\.)?(timeout|wait)");

    private UnreadableBody() {}

    /** Returns the problem for a parser exception, or a generic one for any other cause, including {@code null}. */
    static Problem explain(@Nullable Throwable cause) {
        if (cause instanceof UnrecognizedPropertyException unknown) {
            return ofField(path(unknown), "is unknown");
        }
        if (cause instanceof MismatchedInputException mismatch) {
            return ofField(path(mismatch), "must be " + expected(mismatch));
        }
        // The parser raises these two, although the syntax of the body is correct.
        if (cause instanceof InputCoercionException overflow) {
            return ofField(path(overflow), "is out of range");
        }
        if (cause instanceof StreamReadException read
                && read.getOriginalMessage().startsWith("Duplicate ")) {
            return ofField(
                    path(read),
                    "has a duplicate key: " + read.getOriginalMessage().replaceFirst("^[^\"]*", ""));
        }
        String where = cause instanceof StreamReadException malformed
                ? "is not valid JSON: line " + malformed.getLocation().getLineNr() + ", column "
                        + malformed.getLocation().getColumnNr()
                : "could not be parsed as UTF-8 JSON";
        return ofField("", where);
    }

    private static Problem ofField(String field, String message) {
        return field.isEmpty()
                ? Problem.of(
                        ProblemType.INVALID_REQUEST, "The request body " + message + ". Correct the request and retry.")
                : RejectedRequestException.ofField(field, message).problem();
    }

    private static String expected(MismatchedInputException mismatch) {
        Class<?> type = mismatch.getTargetType();
        if (type == String.class) {
            return DURATION_FIELD.matcher(path(mismatch)).matches() ? "a string, for example \"30s\"" : "a string";
        }
        if (type == Integer.class || type == Long.class) {
            return "an integer";
        }
        if (type == Boolean.class) {
            return "true or false";
        }
        return type != null && Iterable.class.isAssignableFrom(type) ? "an array" : "an object";
    }

    private static String path(JacksonException e) {
        StringBuilder path = new StringBuilder();
        for (JacksonException.Reference reference : e.getPath()) {
            @Nullable String name = reference.getPropertyName();
            if (name == null) {
                path.append('[').append(reference.getIndex()).append(']');
            } else {
                path.append(path.isEmpty() ? "" : ".").append(name);
            }
        }
        return path.toString();
    }
}
