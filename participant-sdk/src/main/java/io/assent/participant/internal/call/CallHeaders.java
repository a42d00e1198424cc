package io.assent.participant.internal.call;

import io.assent.protocol.wire.HeaderValues;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The headers of a request or response. Names are case-insensitive. */
@FunctionalInterface
public interface CallHeaders {

    /** Returns all values of a header, in their order. */
    List<String> all(String name);

    /** Returns the first value of a header, or null. */
    default @Nullable String first(String name) {
        List<String> values = all(name);
        return values.isEmpty() ? null : values.getFirst();
    }

    default boolean has(String name) {
        return first(name) != null;
    }

    /** Returns whether a header has the structured value for true. */
    default boolean isTrue(String name) {
        return HeaderValues.TRUE.equals(first(name));
    }

    /** The headers of a request that has not been sent yet. */
    interface Writable extends CallHeaders {

        /** Replaces all values of a header. */
        void set(String name, String value);

        void remove(String name);
    }
}
