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
 * Finds the properties of one stored JSON value that its Java type no longer reads, as after a deployment has renamed
 * one. {@link JsonCodec} passes an instance to Jackson, which reports the unknown properties while it reads. The codec
 * then writes the value as JSON again, and passes both versions to {@link #find}.
 */
final class LostProperties extends DeserializationProblemHandler {

    /**
     * The names of the properties that Jackson could not assign. A null is left out, because it has no data to lose.
     */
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
     * <p>An unknown property that the type still writes is computed by a getter. The getter's result may depend on the
     * time, so a changed value alone is no loss. A changed value counts as lost only if the type also writes a new
     * property, because the field from which the getter computes its result may then have been renamed.
     *
     * @param rewritten the result of reading the stored JSON into the type and writing it again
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
