package io.assent.participant.internal.value;

import io.assent.protocol.api.Sha256;
import java.io.Writer;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;

/**
 * Computes the hashes by which a saga step recognizes a retry with the same argument, without storing that argument.
 *
 * <p>New records have a {@link #fingerprint}. Those of releases up to 0.0.9 have the {@link #earlierDigest} instead.
 *
 * @param salt the random text that is hashed with the value and stored with the digest. It is empty for a record of a
 *     release up to 0.0.8, which used no salt
 */
public record ValueHashes(JsonCodec codec, String salt) {

    /**
     * Returns one or two hashes. The first covers the value's canonical JSON. The second covers its fields, and is
     * present only if the value survives a round trip through JSON.
     *
     * <p>A retry needs to {@linkplain #matches match} only one of them. The first can differ in a retry if a getter
     * depends on the time, and the second if a deployment has renamed a field.
     */
    public List<String> fingerprint(@Nullable Object value) {
        String json = hash(canonicalText(value, CanonicalMapper.FOR_FINGERPRINT.writer()));
        return fieldsOf(value).map(fields -> List.of(json, hash(fields))).orElse(List.of(json));
    }

    private Optional<String> fieldsOf(@Nullable Object value) {
        try {
            return codec.isReadableOnce(value) ? Optional.empty() : fieldsOfCopy(value);
        } catch (RuntimeException | AssertionError | StackOverflowError e) {
            return Optional.empty(); // The application's class need not support a round trip through JSON.
        }
    }

    /**
     * Copies the value through JSON and hashes the fields of the copy. Returns empty if the JSON is too long, or if the
     * copy differs from the value.
     *
     * <p>The writer skips computed getters, because the step has yet to receive the value. Such a getter could consume
     * a stream, or cache a total that the step is about to change.
     */
    private Optional<String> fieldsOfCopy(@Nullable Object value) {
        ObjectWriter writer = CanonicalMapper.FOR_COPY.writerFor(codec.type());
        String json = writer.writeValueAsString(value);
        if (json.length() > JsonCodec.MAX_LENGTH) {
            return Optional.empty(); // The comparison of two sets can take quadratic time.
        }
        Object copy = new JsonCodec(CanonicalMapper.FOR_COPY, codec.type(), codec.description()).read(json);
        // Writing the value may have initialized lazy fields, and the copy needs them too.
        writer.writeValue(Writer.nullWriter(), copy);
        return codec.isComparableCopy(value, copy) ? Optional.of(FieldDigest.of(copy, codec.json())) : Optional.empty();
    }

    /** Returns whether the value has one of the hashes of this fingerprint. */
    public boolean matches(List<String> fingerprint, @Nullable Object value) {
        return !Collections.disjoint(fingerprint, fingerprint(value));
    }

    /** Returns the single hash of a record without a fingerprint. */
    public String earlierDigest(@Nullable Object value) {
        return hash(
                salt.isEmpty()
                        ? textOf(value, ReadOnceMapper.INSTANCE.writer())
                        : canonicalText(value, CanonicalMapper.FOR_EARLIER_DIGEST));
    }

    /**
     * Returns the value's JSON for its declared type, followed by its JSON for its actual class. For a subtype, the
     * first text names the subtype, and the second has the subtype's properties. Usually the two are equal. The
     * repetition must stay even then, because the stored hashes include it.
     */
    private String canonicalText(@Nullable Object value, ObjectWriter writer) {
        String asDeclared = textOf(value, writer.forType(codec.type()));
        String asActual = isExactlyOfDeclaredType(value) ? asDeclared : textOf(value, writer);
        return asDeclared + asActual;
    }

    private boolean isExactlyOfDeclaredType(@Nullable Object value) {
        JavaType type = codec.type();
        return value != null && type.hasRawClass(value.getClass()) && !type.hasGenericTypes() && !type.hasContentType();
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
