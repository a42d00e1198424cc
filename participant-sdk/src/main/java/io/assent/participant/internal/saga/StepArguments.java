package io.assent.participant.internal.saga;

import io.assent.participant.internal.value.JsonCodec;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts the arguments of a saga step to and from the text in the step's row. The text has one of two
 * {@link Form forms}, a single value or arguments by name:
 *
 * <pre>
 * {"hotel":"Ritz"}
 * &amp;{"room":7,"password#":"salt.digest","password##":["hash","hash"]}
 * </pre>
 *
 * <p>{@link StoredParameter} describes the properties of the second form. An earlier SDK cannot parse that form, and
 * leaves the step to an instance of the service that can. A method that takes its arguments by name can also read the
 * first form, whose properties then become the arguments. A later release of the application can therefore replace a
 * record parameter by the record's components.
 *
 * @param values the parameters whose arguments are converted: either those that a step stores, or those that its
 *     compensation takes
 */
record StepArguments(List<StoredParameter> values, Form form) {

    private static final String NAMES_MARK = "&";

    enum Form {

        /** The JSON of the step's only argument, which the compensation takes as its first. */
        SINGLE_VALUE,

        /** "&amp;" and a JSON object, whose properties have the names of the parameters. */
        BY_NAME
    }

    boolean byName() {
        return form == Form.BY_NAME;
    }

    /** Returns whether a stored text has the form {@link Form#BY_NAME}. */
    static boolean hasNames(String stored) {
        return stored.startsWith(NAMES_MARK);
    }

    /** Returns the JSON in a stored text of either form. */
    static String withoutMark(String stored) {
        return hasNames(stored) ? stored.substring(NAMES_MARK.length()) : stored;
    }

    /** Returns the text to store, given all arguments of the method. */
    String write(@Nullable Object[] arguments) {
        if (!byName()) {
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
        // The text has no hashes for this parameter, so the argument is compared with the stored JSON.
        JsonCodec codec = value.codec();
        Optional<String> json =
                value.onlyCompared() ? codec.writeIfComparable(argument) : Optional.of(codec.write(argument));
        return json.isPresent() && codec.isSame(jsonOf(value, stored), json.get());
    }

    /**
     * Returns the name of an argument that the step has modified, although the compensation takes it. The compensation
     * would miss that change, unless it also receives the modified argument as the step's result.
     *
     * @param stored the text that was written before the step ran
     * @param arguments all arguments of the method, as they are now
     * @param writer converts an argument to JSON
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

    /** Returns the stored JSON of a parameter, or throws if the release that wrote the text did not store it. */
    private String jsonOf(StoredParameter value, String stored) {
        if (hasNames(stored)) {
            return jsonInNamedForm(value, stored);
        }
        // The text is a single value. If this release takes its arguments by name, they are that value's properties.
        return byName() ? value.valueIn(stored).orElseThrow(() -> missing(value)) : stored;
    }

    private static String jsonInNamedForm(StoredParameter value, String stored) {
        if (value.isHashedIn(stored)) {
            throw new IllegalStateException(value.codec().description() + " is missing from the record of another"
                    + " release, whose compensation did not take it, so only its hash was stored. Restore that"
                    + " release's parameters until its sagas have ended.");
        }
        // A release can add a parameter of type Optional, which is empty for the earlier rows.
        boolean mayBeNew = value.codec().type().hasRawClass(Optional.class);
        return value.valueIn(stored)
                .or(() -> mayBeNew ? Optional.of("null") : Optional.empty())
                .orElseThrow(() -> missing(value));
    }

    private static IllegalStateException missing(StoredParameter value) {
        return new IllegalStateException(value.codec().description() + " is missing from the"
                + " record of another release. Restore that release's parameters, or declare the earlier name"
                + " with @JsonAlias.");
    }
}
