package io.assent.participant.internal.value;

import io.assent.protocol.api.Sha256;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Hashes the {@link StateFields} of a value that was read from JSON, and so what a {@link DeepComparison} would compare.
 * That is the second hash of a {@linkplain ValueHashes#fingerprint fingerprint}. It visits each object once.
 *
 * <p>The hashes are stored. If these rules changed, a retry could fail to match the record of an earlier release.
 */
final class FieldDigest {

    private static final Set<String> DEFAULTS = Set.of("false", "0", "0.0");

    private final JsonMapper json;

    /** The digest of each visited object. While an object is being visited, its depth stands in, so that a cycle ends. */
    private final IdentityHashMap<Object, String> digests = new IdentityHashMap<>();

    private int depth;

    /** Whether a visited object has an instance field that is not hashed, such as a transient or an ignored one. */
    private boolean skippedField;

    private FieldDigest(JsonMapper json) {
        this.json = json;
    }

    static String of(@Nullable Object value, JsonMapper json) {
        FieldDigest fields = new FieldDigest(json);
        String digest = fields.digest(value);
        // An ignored field can hold the data of other properties, as the map of a @JsonAnyGetter does.
        return fields.skippedField ? digest + CanonicalMapper.FOR_FIELD_DIGEST.writeValueAsString(value) : digest;
    }

    private String digest(@Nullable Object value) {
        if (value == null) {
            return "null";
        }
        String known = digests.putIfAbsent(value, "ancestor " + depth);
        if (known != null) {
            return known;
        }
        depth++;
        String digest = HexFormat.of().formatHex(Sha256.of(describe(value)));
        depth--;
        digests.put(value, digest);
        return digest;
    }

    private String describe(Object value) {
        return switch (value) {
            case Map<?, ?> map ->
                "map"
                        + sorted(map.entrySet().stream()
                                .map(entry -> digest(entry.getKey()) + digest(entry.getValue()))
                                .toList())
                        + fieldsOf(value);
            case Set<?> set -> "set" + sorted(digestsOf(set)) + fieldsOf(value);
            case Collection<?> list -> "list" + digestsOf(list) + fieldsOf(value);
            case Object[] array -> "list" + digestsOf(Arrays.asList(array));
            case Optional<?> optional -> digest(optional.orElse(null));
            case Enum<?> constant -> constant.getDeclaringClass().getSimpleName() + constant.name();
            default ->
                value.getClass().getSimpleName()
                        + (hasFields(value) ? fieldsOf(value) : json.writeValueAsString(value));
        };
    }

    private static boolean hasFields(Object value) {
        return !(value instanceof JsonNode) && !value.getClass().isArray() && StateFields.isOpen(value.getClass());
    }

    private List<String> digestsOf(Collection<?> elements) {
        return elements.stream().map(this::digest).toList();
    }

    /** Leaves out the fields that are null, zero or false, because another release may lack them. */
    private List<String> fieldsOf(Object value) {
        List<String> fields = new ArrayList<>();
        List<Field> state = StateFields.of(value.getClass());
        noteSkippedFields(value, state);
        for (Field field : state) {
            Object content = ReflectionUtils.getField(field, value);
            boolean unset = content == null || (field.getType().isPrimitive() && DEFAULTS.contains(content.toString()));
            if (!unset) {
                fields.add(field.getName() + "=" + digest(content));
            }
        }
        return sorted(fields);
    }

    /** The fields of a superclass such as {@code Date} count as skipped. Those of the JDK's containers hold the elements. */
    private void noteSkippedFields(Object value, List<Field> hashed) {
        boolean container = value instanceof Collection || value instanceof Map;
        ReflectionUtils.doWithFields(
                value.getClass(),
                field -> skippedField = true,
                field -> !Modifier.isStatic(field.getModifiers())
                        && (!container || StateFields.isOpen(field.getDeclaringClass()))
                        && !hashed.contains(field));
    }

    private static List<String> sorted(List<String> parts) {
        return parts.stream().sorted().toList();
    }
}
