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
 * Computes the second hash of a {@linkplain ValueHashes#fingerprint fingerprint}, from the {@link StateFields} of a
 * value that was read from JSON. These are the fields that a {@link DeepComparison} would compare. An instance hashes
 * one value, and visits each of its objects once.
 *
 * <p>The hashes are stored. If this algorithm changed, a retry could fail to match the record of an earlier release.
 */
final class FieldDigest {

    /** The default values of primitive fields, as text. */
    private static final Set<String> DEFAULTS = Set.of("false", "0", "0.0");

    private final JsonMapper json;

    /**
     * The digest of each visited object. While an object is still being visited, its entry is a placeholder with its
     * depth. A cyclic reference to the object receives that placeholder, which ends the recursion.
     */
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
        // A skipped field can hold the data of other properties, as the ignored map of a @JsonAnyGetter does. The
        // value's JSON is then appended, so that the result covers that data too.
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

    /**
     * Returns the name and digest of each field. A field that is null, zero or false is left out, so that the hash is
     * the same in a release of the application that lacks the field.
     */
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

    /**
     * Sets {@link #skippedField} if the value has an instance field that is not hashed, even one inherited from a JDK
     * class such as {@code Date}. The fields of the JDK's collections and maps do not count, because they hold the
     * elements, which {@link #describe} hashes.
     */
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
