package io.assent.participant.internal.saga;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.value.ValueHashes;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The stored parameters of a step, or those that its compensation takes.
 *
 * <p>A single argument that the compensation takes is stored as its JSON value. Otherwise the text is "&amp;" and a JSON
 * object with a property for each parameter. An earlier SDK cannot parse that, and leaves the step to an instance that
 * can. Named parameters also read the components of a single argument, so that they can replace a record.
 *
 * <p>An argument that the compensation does not take only distinguishes a retry from another call, and may
 * be a password. Only its {@link ValueHashes} are stored, where no later compensation can mistake them for the value: a
 * salt, a dot and the digest under its name and "#", and the fingerprint under its name and "##". Earlier releases stored
 * no fingerprint, and before that the value itself or a digest without a salt.
 *
 * @param byName whether the parameters are identified by their names
 */
record StepArguments(List<StoredParameter> values, boolean byName) {

    private static final String NAMES_MARK = "&";
    private static final String DIGEST_MARK = "#";
    private static final String FINGERPRINT_MARK = "##";

    /** The parameter of a method at this index. It is only compared if the compensation does not take it. */
    record StoredParameter(int index, Parameter parameter, JsonCodec codec, boolean onlyCompared) {

        String name() {
            return parameter.getName();
        }

        StoredParameter forComparison() {
            return new StoredParameter(index, parameter, codec, true);
        }

        boolean hasTypeOf(StoredParameter other) {
            return codec.type().equals(other.codec.type());
        }

        /** Returns whether the stored arguments include this one, or its hash. */
        boolean isIn(String stored) {
            return findIn(stored, "").or(() -> findIn(stored, DIGEST_MARK)).isPresent();
        }

        /** Returns the JSON of the stored property with this parameter's name or one of its aliases, and the suffix. */
        private Optional<String> findIn(String stored, String suffix) {
            JsonNode object = codec.json().readTree(hasNames(stored) ? stored.substring(NAMES_MARK.length()) : stored);
            JsonAlias aliases = parameter.getAnnotation(JsonAlias.class);
            return Stream.concat(Stream.of(name()), aliases == null ? Stream.empty() : Stream.of(aliases.value()))
                    .map(name -> name + suffix)
                    .filter(object::has)
                    .findFirst()
                    .map(name -> object.get(name).toString());
        }

        private String toProperties(@Nullable Object argument) {
            if (!onlyCompared) {
                return property("", codec.write(argument));
            }
            ValueHashes hashes = new ValueHashes(codec, UUID.randomUUID() + ".");
            return property(DIGEST_MARK, '"' + hashes.salt() + hashes.digest(argument) + '"') + ","
                    + property(FINGERPRINT_MARK, codec.json().writeValueAsString(hashes.fingerprint(argument)));
        }

        private String property(String suffix, String json) {
            return codec.json().writeValueAsString(name() + suffix) + ":" + json;
        }

        /** Returns whether the argument has the stored hashes, or empty if it is stored in another way. */
        private Optional<Boolean> compareHashes(String stored, @Nullable Object argument) {
            return findIn(stored, DIGEST_MARK).map(json -> {
                String digest = codec.json().readValue(json, String.class);
                ValueHashes hashes = new ValueHashes(codec, digest.substring(0, digest.indexOf('.') + 1));
                return findIn(stored, FINGERPRINT_MARK)
                        .map(array -> hashes.matches(List.of(codec.json().readValue(array, String[].class)), argument))
                        .orElseGet(() -> digest.equals(hashes.salt() + hashes.earlierDigest(argument)));
            });
        }
    }

    static boolean hasNames(String stored) {
        return stored.startsWith(NAMES_MARK);
    }

    /** Returns the text to store, given all arguments of the method. */
    String write(@Nullable Object[] arguments) {
        if (!byName) {
            return values.getFirst().codec().write(arguments[values.getFirst().index()]);
        }
        return values.stream()
                .map(value -> value.toProperties(arguments[value.index()]))
                .collect(Collectors.joining(",", NAMES_MARK + "{", "}"));
    }

    /** Sets those of a method's arguments that are stored. */
    void read(String stored, @Nullable Object[] arguments) {
        values.forEach(value -> arguments[value.index()] = value.codec().read(jsonOf(value, stored)));
    }

    /** Returns whether a stored text, possibly of another release, stands for these arguments of the method. */
    boolean isSame(String stored, @Nullable Object[] arguments) {
        return values.stream().allMatch(value -> isSame(value, stored, arguments[value.index()]));
    }

    private boolean isSame(StoredParameter value, String stored, @Nullable Object argument) {
        Optional<Boolean> byHashes = hasNames(stored) ? value.compareHashes(stored, argument) : Optional.empty();
        if (byHashes.isPresent()) {
            return byHashes.get();
        }
        JsonCodec codec = value.codec();
        Optional<String> json =
                value.onlyCompared() ? codec.writeIfComparable(argument) : Optional.of(codec.write(argument));
        return json.isPresent() && codec.isSame(jsonOf(value, stored), json.get());
    }

    /**
     * Returns the name of an argument that the compensation takes, and whose change by the step it would miss.
     *
     * @param isResult whether the compensation receives this JSON as the result
     */
    Optional<String> findUnseenChange(
            String stored,
            @Nullable Object[] arguments,
            BiFunction<JsonCodec, @Nullable Object, String> writer,
            Predicate<String> isResult) {
        return values.stream()
                .filter(value -> !value.onlyCompared())
                .filter(value -> {
                    String now = writer.apply(value.codec(), arguments[value.index()]);
                    return !value.codec().isSame(jsonOf(value, stored), now) && !isResult.test(now);
                })
                .map(StoredParameter::name)
                .findFirst();
    }

    private String jsonOf(StoredParameter value, String stored) {
        if (!byName && !hasNames(stored)) {
            return stored;
        }
        if (hasNames(stored) && value.findIn(stored, DIGEST_MARK).isPresent()) {
            throw new IllegalStateException(value.codec().description() + " is missing from the record of another"
                    + " release, whose compensation did not take it, so only its hash was stored. Restore that"
                    + " release's parameters until its sagas have ended.");
        }
        boolean mayBeNew = hasNames(stored) && value.codec().type().hasRawClass(Optional.class);
        return value.findIn(stored, "")
                .or(() -> mayBeNew ? Optional.of("null") : Optional.empty())
                .orElseThrow(() -> new IllegalStateException(value.codec().description() + " is missing from the"
                        + " record of another release. Restore that release's parameters, or declare the earlier name"
                        + " with @JsonAlias."));
    }
}
