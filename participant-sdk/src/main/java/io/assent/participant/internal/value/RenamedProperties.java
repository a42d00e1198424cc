package io.assent.participant.internal.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Detects that a property of an event has been renamed since the event was stored. The application's own mapper reads
 * the event and reports no unknown properties. This class therefore compares the stored JSON with the JSON of the
 * object that was read from it.
 *
 * <p>After a rename, the stored value is missing from that object, and a new property is empty: null, false, zero, or
 * an empty string, array or object. A property that is only removed or only added is accepted.
 */
public final class RenamedProperties {

    private RenamedProperties() {}

    /**
     * Compares the two JSON trees at every depth.
     *
     * @param stored the JSON that was stored
     * @param read the JSON of the object that was read from it
     * @throws IllegalStateException if an object has lost a stored value and has a new property that is empty
     */
    public static void requireNone(JsonNode stored, JsonNode read) {
        List<JsonNode> newValues = read.propertyStream()
                .filter(property -> !stored.has(property.getKey()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toCollection(ArrayList::new));
        stored.forEachEntry((name, value) -> {
            if (read.has(name)) {
                requireNone(value, read.path(name));
            } else if (!value.isNull()) {
                // Removing the match keeps one new property from accounting for two stored ones.
                boolean readUnderNewName = newValues.remove(value);
                if (!readUnderNewName && newValues.stream().anyMatch(RenamedProperties::isEmpty)) {
                    throw new IllegalStateException("The value would lose its property \"" + name + "\"");
                }
            }
        });
        if (stored.isArray() && !stored.equals(read)) {
            requireNoneInElements(stored, read);
        }
    }

    /**
     * Compares the elements of two arrays in pairs. Elements that occur in both arrays are left out first, because a
     * set can change its order when it is read.
     */
    private static void requireNoneInElements(JsonNode stored, JsonNode read) {
        List<JsonNode> before = changedElements(stored, read);
        List<JsonNode> after = changedElements(read, stored);
        for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
            requireNone(before.get(i), after.get(i));
        }
    }

    private static boolean isEmpty(JsonNode value) {
        return value.toString().matches("null|false|0(\\.0+)?|\"\"|\\[]|\\{}");
    }

    private static List<JsonNode> changedElements(JsonNode array, JsonNode other) {
        Set<JsonNode> unchanged = Set.copyOf(other.values());
        return array.valueStream()
                .filter(element -> !unchanged.contains(element))
                .toList();
    }
}
