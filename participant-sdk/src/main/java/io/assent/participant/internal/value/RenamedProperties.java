package io.assent.participant.internal.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Detects a renamed property in a stored event. The application's own mapper reads such an event, and reports no unknown
 * properties, so this class compares the stored JSON with that of the object that was read. A rename shows as a property
 * whose value is gone, beside a new one that is empty. A property that is only removed or only added is accepted.
 */
public final class RenamedProperties {

    private RenamedProperties() {}

    /**
     * Compares the two texts at every depth.
     *
     * @throws IllegalStateException if one property is lost and a new one is empty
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

    /** The elements of a set can change their order, so those that are read back unchanged are not compared. */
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
