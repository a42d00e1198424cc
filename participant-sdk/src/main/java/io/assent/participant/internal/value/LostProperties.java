package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/** Finds the properties of one stored value that a later version of its type no longer reads. */
public final class LostProperties extends DeserializationProblemHandler {

    private final Set<String> unknown = new TreeSet<>();

    /** Overrides {@code ignoreUnknown}, which would hide a renamed property from the handler, and {@code READ_ONLY}. */
    static class Introspector extends JacksonAnnotationIntrospector {

        @Override
        public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated element) {
            return super.findPropertyIgnoralByName(config, element).withoutIgnoreUnknown();
        }

        /** That mode protects IDs and versions from the application's callers, but a compensation needs them. */
        @Override
        public JsonProperty.@Nullable Access findPropertyAccess(MapperConfig<?> config, Annotated element) {
            JsonProperty.Access declared = super.findPropertyAccess(config, element);
            return declared == JsonProperty.Access.READ_ONLY ? JsonProperty.Access.AUTO : declared;
        }
    }

    @Override
    public boolean handleUnknownProperty(
            DeserializationContext context,
            JsonParser parser,
            ValueDeserializer<?> deserializer,
            Object bean,
            String name) {
        if (!parser.hasToken(JsonToken.VALUE_NULL)) {
            unknown.add(name);
        }
        parser.skipChildren();
        return true;
    }

    boolean hasCandidates() {
        return !unknown.isEmpty();
    }

    /**
     * Returns the names of the lost properties. An unknown one that is written again comes from a getter, whose value
     * may depend on the time. That value counts only if the type has a new property, to which it may have been renamed.
     *
     * @param rewritten the JSON of the value that was read from the stored JSON
     */
    List<String> find(JsonNode stored, JsonNode rewritten) {
        Set<String> known = names(stored).collect(Collectors.toSet());
        boolean extended = !names(rewritten).allMatch(known::contains);
        return unknown.stream()
                .filter(name -> {
                    List<JsonNode> before = stored.findValues(name);
                    List<JsonNode> after = rewritten.findValues(name);
                    return after.size() < before.size() || (extended && !new HashSet<>(after).containsAll(before));
                })
                .toList();
    }

    private static Stream<String> names(JsonNode node) {
        return Stream.concat(node.propertyNames().stream(), node.valueStream().flatMap(LostProperties::names));
    }

    /**
     * Checks a value that the application's own mapper has read, which reports no unknown properties. A property that
     * is only removed or only added is accepted.
     *
     * @throws IllegalStateException if one property is lost and a new one is empty
     */
    public static void requireNoRename(JsonNode stored, JsonNode read) {
        List<JsonNode> added = read.propertyStream()
                .filter(property -> !stored.has(property.getKey()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toCollection(ArrayList::new));
        stored.forEachEntry((name, value) -> {
            if (read.has(name)) {
                requireNoRename(value, read.path(name));
            } else if (!value.isNull() && !added.remove(value) && added.stream().anyMatch(LostProperties::isDefault)) {
                throw new IllegalStateException("The value would lose its property \"" + name + "\"");
            }
        });
        // The elements of a set can change their order, so those that are read back unchanged are not compared.
        if (stored.isArray() && !stored.equals(read)) {
            List<JsonNode> before = changedElements(stored, read);
            List<JsonNode> after = changedElements(read, stored);
            for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
                requireNoRename(before.get(i), after.get(i));
            }
        }
    }

    private static boolean isDefault(JsonNode value) {
        return value.toString().matches("null|false|0(\\.0+)?|\"\"|\\[]|\\{}");
    }

    private static List<JsonNode> changedElements(JsonNode array, JsonNode other) {
        Set<JsonNode> unchanged = Set.copyOf(other.values());
        return array.valueStream()
                .filter(element -> !unchanged.contains(element))
                .toList();
    }
}
