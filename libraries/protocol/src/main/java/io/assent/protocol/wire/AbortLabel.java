package io.assent.protocol.wire;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The start of an abort request's message, such as {@code [stock: 409]}. The coordinators group aborts by it, so it holds
 * nothing that is particular to one transaction.
 *
 * @param service the service that failed
 * @param failure the kind of failure, such as an HTTP status or the name of an exception
 */
public record AbortLabel(String service, String failure) {

    private static final int MAX_SERVICE = 128;
    private static final int MAX_FAILURE = 64;

    private static final Pattern LABEL = Pattern.compile(
            "\\[([^\\s\\]\\p{Cc}]{1," + MAX_SERVICE + "}): ([^\\]\\p{Cc}]{1," + MAX_FAILURE + "})\\](?: |$)");
    private static final Pattern NOT_IN_SERVICE = Pattern.compile("[\\s\\]\\p{Cc}]");

    /** Replaces the characters that a service's name cannot have in a label, and shortens both parts. */
    public AbortLabel {
        service = cut(NOT_IN_SERVICE.matcher(service).replaceAll("_"), MAX_SERVICE);
        failure = cut(failure, MAX_FAILURE);
    }

    private static String cut(String text, int codePoints) {
        return text.codePointCount(0, text.length()) <= codePoints
                ? text
                : text.substring(0, text.offsetByCodePoints(0, codePoints));
    }

    /** Returns the label with which a message starts, if it has one. */
    public static Optional<AbortLabel> read(String message) {
        Matcher label = LABEL.matcher(message);
        return label.lookingAt() ? Optional.of(new AbortLabel(label.group(1), label.group(2))) : Optional.empty();
    }

    /** Returns the message that consists of this label and an explanation. */
    public String before(@Nullable String explanation) {
        return "[" + this + "]" + (explanation == null ? "" : " " + explanation);
    }

    @Override
    public String toString() {
        return service + ": " + failure;
    }
}
