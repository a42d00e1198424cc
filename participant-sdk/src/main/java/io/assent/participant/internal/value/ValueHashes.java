package io.assent.participant.internal.value;

import io.assent.protocol.api.Sha256;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;

/**
 * Computes the hashes by which a step recognizes an argument that it does not store.
 *
 * <p>A step compares the {@linkplain #fingerprint fingerprint}. The {@linkplain #digest digest} is for release 0.0.9, and
 * for the records that it has written.
 *
 * @param salt empty for the digest that releases up to 0.0.8 stored
 */
public record ValueHashes(JsonCodec codec, String salt) {

    /**
     * Returns a hash of the value's canonical JSON, and one of its fields if it survives a round trip through JSON. The
     * first can differ in a retry if a getter depends on the time, and the second if a deployment has renamed a field.
     */
    public List<String> fingerprint(@Nullable Object value) {
        String json = hash(canonicalText(value, CanonicalMapper.EXACT.writer()));
        return fieldsOf(value).map(fields -> List.of(json, hash(fields))).orElse(List.of(json));
    }

    private Optional<String> fieldsOf(@Nullable Object value) {
        try {
            return codec.writeIfComparable(value).map(json -> FieldDigest.of(codec.read(json), codec.json()));
        } catch (RuntimeException | StackOverflowError e) {
            return Optional.empty(); // The application's own code cannot build a copy, and need not be able to.
        }
    }

    /** Returns whether the value has one of the hashes of this fingerprint. */
    public boolean matches(List<String> fingerprint, @Nullable Object value) {
        return !Collections.disjoint(fingerprint, fingerprint(value));
    }

    /** Returns a hash of the value's canonical JSON, which is the same for all values that have none. */
    public String digest(@Nullable Object value) {
        return hash(canonicalText(value, CanonicalMapper.INSTANCE.writer()));
    }

    /** Returns the digest of a record without a fingerprint. With a salt, it differs only if objects have JSON IDs. */
    public String earlierDigest(@Nullable Object value) {
        return hash(
                salt.isEmpty()
                        ? textOf(value, ReadOnceMapper.INSTANCE.writer())
                        : canonicalText(value, CanonicalMapper.SEPARATE_ELEMENTS));
    }

    /**
     * Returns the JSON for the declared type, which names a subtype, and then that for the actual class, which has the
     * subtype's properties. Usually, both are the same. Stored hashes depend on that repetition.
     */
    private String canonicalText(@Nullable Object value, ObjectWriter writer) {
        JavaType type = codec.type();
        String declared = textOf(value, writer.forType(type));
        boolean same = value != null
                && type.hasRawClass(value.getClass())
                && !type.hasGenericTypes()
                && !type.hasContentType();
        return declared + (same ? declared : textOf(value, writer));
    }

    private String textOf(@Nullable Object value, ObjectWriter writer) {
        try {
            return codec.isReadableOnce(value) ? "" : writer.writeValueAsString(value);
        } catch (JacksonException e) {
            return "";
        }
    }

    private String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(salt + text));
    }
}
