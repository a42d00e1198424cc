package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The consistency requirements of a read.
 *
 * @param level the consistency level
 * @param minIndex the minimum log index that the response must reflect, or 0 for any
 */
record ReadOptions(Level level, long minIndex) {

    /** A consistency level. A final outcome satisfies every level. */
    enum Level {
        /** The response was current at some instant between the request and the response. */
        LINEARIZABLE,
        /** The response is no older than a configured bound. */
        BOUNDED,
        /** The response may be arbitrarily stale. */
        LOCAL;

        /** Returns the name used in requests and responses. */
        String wireName() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Parses the query parameters of a read.
     *
     * @throws RejectedRequestException if a parameter is invalid
     */
    static ReadOptions of(@Nullable String consistency, @Nullable String minIndex) {
        FieldErrors errors = new FieldErrors();
        Level level = Level.LINEARIZABLE;
        if (consistency != null) {
            level = InputFormats.parseConstant(consistency, Level.values()).orElse(null);
        }
        if (level == null) {
            String names = Arrays.stream(Level.values()).map(Level::wireName).collect(Collectors.joining(", "));
            errors.add("consistency", "must be one of " + names);
        }
        long index = 0;
        if (minIndex != null) {
            boolean number = minIndex.matches("[0-9]{1,18}");
            errors.require(number, "minIndex", "must be a log index (a non-negative integer)");
            index = number ? Long.parseLong(minIndex) : 0;
        }
        errors.throwIfAny();
        return new ReadOptions(level == null ? Level.LINEARIZABLE : level, index);
    }
}
