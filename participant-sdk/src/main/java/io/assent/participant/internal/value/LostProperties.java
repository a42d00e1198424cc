package io.assent.participant.internal.value;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;

/**
 * Finds the properties of one stored JSON value that its type no longer reads, as after a deployment has renamed one.
 * {@link JsonCodec} passes an instance to Jackson, which reports the unknown properties while it reads, and then calls
 * {@link #find}.
 */
final class LostProperties extends DeserializationProblemHandler {

    private final Set<String> unknown = new TreeSet<>();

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

    /** Returns whether Jackson has reported an unknown property. Only such a property can be lost. */
    boolean hasUnknown() {
        return !unknown.isEmpty();
    }

    /**
     * Returns the names of the lost properties. An unknown property is lost if the type no longer writes it.
     *
     * <p>One that the type still writes comes from a getter. Its value may depend on the time, so a change alone is no
     * loss. It counts only if the type also has a new property, to which the getter's source may have been renamed.
     *
     * @param rewritten the JSON of the value that was read from the stored JSON
     */
    List<String> find(JsonNode stored, JsonNode rewritten) {
        Set<String> storedNames = names(stored).collect(Collectors.toSet());
        boolean hasNewProperty = !names(rewritten).allMatch(storedNames::contains);
        return unknown.stream()
                .filter(name -> {
                    List<JsonNode> before = stored.findValues(name);
                    List<JsonNode> after = rewritten.findValues(name);
                    boolean missing = after.size() < before.size();
                    return missing || (hasNewProperty && !new HashSet<>(after).containsAll(before));
                })
                .toList();
    }

    private static Stream<String> names(JsonNode node) {
        return Stream.concat(node.propertyNames().stream(), node.valueStream().flatMap(LostProperties::names));
    }
}
