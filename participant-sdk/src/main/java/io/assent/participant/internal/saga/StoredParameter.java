package io.assent.participant.internal.saga;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.value.ValueHashes;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * One parameter in {@link StepArguments}. It writes its argument as properties of the JSON object that a saga step
 * stores, and finds them there again. The methods receive the text of that object as {@code stored}.
 *
 * <p>If the step's compensation also has the parameter, the argument is stored under the parameter's name. Any other
 * argument only distinguishes a retry from another call, and may be a password, so only its {@link ValueHashes} are
 * stored. Their property names have a suffix, so that a later compensation cannot mistake a hash for the value:
 *
 * <ul>
 *   <li>{@code name##} holds the <i>fingerprint</i>, a list of hashes.
 *   <li>{@code name#} holds a salt that ends with a dot. In a record without a fingerprint, a single hash follows, the
 *       <i>digest</i>. The oldest records have no salt.
 * </ul>
 *
 * @param index the position among the parameters of the method
 * @param onlyCompared whether the argument serves only to recognize a retry, and is not passed to the compensation
 */
record StoredParameter(int index, Parameter parameter, JsonCodec codec, boolean onlyCompared) {

    private static final String DIGEST_SUFFIX = "#";
    private static final String FINGERPRINT_SUFFIX = "##";

    String name() {
        return parameter.getName();
    }

    StoredParameter forComparison() {
        return new StoredParameter(index, parameter, codec, true);
    }

    boolean hasTypeOf(StoredParameter other) {
        return codec.type().equals(other.codec.type());
    }

    /** Returns whether one of the others has this parameter's name. */
    boolean isNamedIn(List<StoredParameter> others) {
        return others.stream().anyMatch(other -> other.name().equals(name()));
    }

    /** Returns whether the stored arguments include this one, or its hashes. */
    boolean isIn(String stored) {
        return valueIn(stored).isPresent() || isHashedIn(stored);
    }

    /** Returns the JSON of this argument, if the stored arguments include its value. */
    Optional<String> valueIn(String stored) {
        return findProperty(stored, "");
    }

    boolean isHashedIn(String stored) {
        return findProperty(stored, DIGEST_SUFFIX).isPresent();
    }

    /** Returns the JSON of the stored property whose name is this parameter's name or alias followed by the suffix. */
    private Optional<String> findProperty(String stored, String suffix) {
        JsonNode object = codec.json().readTree(StepArguments.withoutMark(stored));
        JsonAlias aliases = parameter.getAnnotation(JsonAlias.class);
        return Stream.concat(Stream.of(name()), aliases == null ? Stream.empty() : Stream.of(aliases.value()))
                .map(name -> name + suffix)
                .filter(object::has)
                .findFirst()
                .map(name -> object.get(name).toString());
    }

    /** Returns the part of a JSON object that stores the argument. */
    String toProperties(@Nullable Object argument) {
        if (!onlyCompared) {
            return property("", codec.write(argument));
        }
        ValueHashes hashes = new ValueHashes(codec, UUID.randomUUID() + ".");
        return property(DIGEST_SUFFIX, '"' + hashes.salt() + '"') + ","
                + property(FINGERPRINT_SUFFIX, codec.json().writeValueAsString(hashes.fingerprint(argument)));
    }

    private String property(String suffix, String json) {
        return codec.json().writeValueAsString(name() + suffix) + ":" + json;
    }

    /**
     * Returns whether the argument matches the stored hashes, or empty if no hashes are stored for this parameter.
     * Without a stored fingerprint, the record is from an earlier release, so the digest is computed as that release
     * did.
     */
    Optional<Boolean> compareHashes(String stored, @Nullable Object argument) {
        return findProperty(stored, DIGEST_SUFFIX).map(json -> {
            String saltedDigest = codec.json().readValue(json, String.class);
            String salt = saltedDigest.substring(0, saltedDigest.indexOf('.') + 1);
            ValueHashes hashes = new ValueHashes(codec, salt);
            return findProperty(stored, FINGERPRINT_SUFFIX)
                    .map(array -> hashes.matches(List.of(codec.json().readValue(array, String[].class)), argument))
                    .orElseGet(() -> saltedDigest.equals(salt + hashes.earlierDigest(argument)));
        });
    }
}
