package io.assent.protocol.message;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Sanitizes lists that were parsed from JSON, which can contain {@code null} regardless of their declared type. */
final class JsonArrays {

    private JsonArrays() {}

    /** Returns the list without its {@code null} elements. Copies the list only if it has any. */
    static <T> @Nullable List<T> withoutNulls(@Nullable List<T> list) {
        if (list != null) {
            for (T element : list) {
                if (element == null) {
                    return list.stream().filter(Objects::nonNull).toList();
                }
            }
        }
        return list;
    }
}
