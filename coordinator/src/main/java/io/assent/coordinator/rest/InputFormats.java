package io.assent.coordinator.rest;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.DurationStyle;

/** Parses the durations and enum values of requests, which accept several spellings. */
public final class InputFormats {

    private InputFormats() {}

    /**
     * Parses a duration such as {@code 30s} or {@code PT30S}. Returns empty if the text is malformed or has no unit,
     * because a bare number could mean seconds or milliseconds.
     */
    static Optional<Duration> parseDuration(String text) {
        if (text.isEmpty() || Character.isDigit(text.charAt(text.length() - 1))) {
            return Optional.empty();
        }
        try {
            return Optional.of(DurationStyle.detectAndParse(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the text if it is absent or already in ISO-8601 format, and otherwise its parsed value in that format. */
    static @Nullable String toIso(@Nullable String text, Duration parsed) {
        return text == null || text.toUpperCase(Locale.ROOT).contains("P") ? text : parsed.toString();
    }

    /** Returns the constant that the text names, ignoring letter case and treating hyphens as underscores. */
    public static <E extends Enum<E>> Optional<E> parseConstant(String text, E[] allowed) {
        for (E constant : allowed) {
            if (matches(text, constant)) {
                return Optional.of(constant);
            }
        }
        return Optional.empty();
    }

    /** Returns whether the text is a spelling of the constant. The result does not depend on the default locale. */
    static boolean matches(@Nullable String text, Enum<?> constant) {
        return text != null && constant.name().equalsIgnoreCase(text.replace('-', '_'));
    }
}
