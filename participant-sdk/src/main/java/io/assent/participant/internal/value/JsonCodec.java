package io.assent.participant.internal.value;

import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.BaseStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.InputStreamSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Converts the argument or the result of one action or saga step to and from JSON. Values are read only as the declared
 * type.
 *
 * <p>A compensation or an action may read its value days later, when data that the JSON has dropped can no longer be
 * recovered. Each write therefore reads its text back at once, and compares that copy with the value in a
 * {@link DeepComparison}. Before it rejects a value, the codec tries mappers for special cases:
 * {@link ExactTimeMapper}, {@link ReadOnlyMappers} and {@link FallbackMapper}.
 *
 * @param json the ordinary mapper, from {@link #newMapper}
 * @param description names the value in error messages
 */
public record JsonCodec(JsonMapper json, JavaType type, String description) {

    static final int MAX_LENGTH = 65_536;

    /** In the error of {@link #read}, precedes the details that {@link #redact} removes. */
    private static final String BEFORE_PROBLEM = " of this release: ";

    /**
     * Creates a mapper that is independent of the application's, whose settings may change while actions are pending.
     */
    public static JsonMapper newMapper() {
        return JsonMapper.builder()
                .annotationIntrospector(new StoredValueIntrospector())
                .addModule(new SimpleModule().addAbstractTypeMapping(Set.class, LinkedHashSet.class))
                .addModule(new Jackson2Serializers())
                .findAndAddModules()
                .enable(JsonWriteFeature.ESCAPE_NON_ASCII) // Independent of the database's character set.
                .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .build();
    }

    /**
     * Returns the value as JSON, after checking that it can be read back.
     *
     * @throws IllegalArgumentException if the value cannot be stored
     */
    public String write(@Nullable Object value) {
        return writeWithAnyMapper(value, DeepComparison::exact);
    }

    /**
     * Returns as much of the value as JSON can hold. This is for a value to which a flush has added generated data,
     * such as timestamps.
     */
    public String writeApproximately(@Nullable Object value) {
        try {
            return write(value);
        } catch (IllegalArgumentException e) {
            return writeWithAnyMapper(value, DeepComparison::lenient);
        }
    }

    /**
     * Writes with the ordinary mapper. If the value is rejected, tries other mappers whose text the ordinary one can
     * read.
     *
     * @param comparison creates a new comparison for each attempt
     */
    private String writeWithAnyMapper(@Nullable Object value, Supplier<DeepComparison> comparison) {
        try {
            return writeWith(json, value, comparison);
        } catch (IllegalArgumentException rejection) {
            for (JsonMapper writer : List.of(ExactTimeMapper.INSTANCE, ReadOnlyMappers.OMITTING_WRITER)) {
                try {
                    return writeWith(writer, value, comparison);
                } catch (IllegalArgumentException e) {
                    rejection.addSuppressed(e);
                }
            }
            throw rejection;
        }
    }

    /** Makes one attempt with this writer. If Jackson rejects the type itself, starts over with the fallback mapper. */
    private String writeWith(JsonMapper writer, @Nullable Object value, Supplier<DeepComparison> comparison) {
        try {
            String text = writer.writerFor(type).writeValueAsString(value);
            if (text.length() > MAX_LENGTH) {
                throw new IllegalArgumentException(description + " has " + text.length()
                        + " characters as JSON, but the limit is " + MAX_LENGTH
                        + ". Store the data elsewhere and pass its key.");
            }
            requireFaithfulCopy(value, text, comparison);
            return text;
        } catch (JacksonException e) {
            if (needsFallback(e)) {
                return writeWithFallback(value, comparison);
            }
            throw new IllegalArgumentException(
                    description + " cannot be written as JSON and read back as " + type.toCanonical() + ": "
                            + e.getOriginalMessage() + ". Use a record of plain values.",
                    e);
        }
    }

    /** Reads the text back with the ordinary mapper, and throws unless the result equals the value. */
    private void requireFaithfulCopy(@Nullable Object value, String text, Supplier<DeepComparison> comparison) {
        LostProperties properties = new LostProperties();
        Object copy = json.readerFor(type).withHandler(properties).readValue(text);
        // findLost must precede the comparison. Writing the value has called its getters, which may have initialized
        // lazy fields. findLost writes the copy, and so initializes the same fields there. The comparison would
        // otherwise report them as a difference.
        List<String> lost = findLost(properties, text, copy);
        Optional<String> difference = comparison.get().findDifference(value, copy, type.getRawClass());
        if (difference.isPresent() || !lost.isEmpty()) {
            throw new IllegalArgumentException(description + " loses data in JSON: "
                    + difference.orElse("the properties " + lost + " would not be read back")
                    + ". Store only an ID, or a record whose components have exact types and no @JsonFormat or"
                    + " custom serializer. Annotate a type that has subclasses with @JsonTypeInfo.");
        }
    }

    private String writeWithFallback(@Nullable Object value, Supplier<DeepComparison> comparison) {
        String text = fallback().writeWithAnyMapper(value, comparison);
        // A later read tries the ordinary mapper first, and uses the fallback only if Jackson rejects the type. Reading
        // the text now checks that it does not fail in some other way.
        Object _ = read(text);
        return text;
    }

    /**
     * Returns the value as JSON, or empty if it cannot be restored. This is for a value that no compensation receives,
     * so the check is less strict than in {@link #write}: a number without a declared type may be read back as another
     * class, such as a {@code Long} as an {@code Integer}.
     */
    public Optional<String> writeIfRestorable(@Nullable Object value) {
        return tryWrite(value, () -> new DeepComparison(JsonCodec::isSameNumber));
    }

    /**
     * Acts like {@link #writeIfRestorable}, but also allows the JSON to lack write-only properties. This is for a value
     * that is only compared with another.
     */
    public Optional<String> writeIfComparable(@Nullable Object value) {
        return tryWrite(value, JsonCodec::ignoringWriteOnly);
    }

    /** Returns whether the copy equals the value, by the comparison that {@link #writeIfComparable} uses. */
    boolean isComparableCopy(@Nullable Object value, @Nullable Object copy) {
        return ignoringWriteOnly()
                .findDifference(value, copy, type.getRawClass())
                .isEmpty();
    }

    private static DeepComparison ignoringWriteOnly() {
        return DeepComparison.withoutWriteOnly(JsonCodec::isSameNumber);
    }

    /** Returns the value as JSON, or empty if it cannot be stored, or if writing would consume it or a part of it. */
    private Optional<String> tryWrite(@Nullable Object value, Supplier<DeepComparison> comparison) {
        try {
            boolean wouldBeConsumed = isReadableOnce(value) || ReadOnceMapper.findsPartOf(value);
            return wouldBeConsumed ? Optional.empty() : Optional.of(writeWithAnyMapper(value, comparison));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns whether writing the value would take its content away from the application. */
    boolean isReadableOnce(@Nullable Object value) {
        return value instanceof Iterator
                || value instanceof BaseStream
                || value instanceof InputStreamSource
                || (type.hasRawClass(Iterable.class) && value != null && !(value instanceof Collection));
    }

    private static boolean isSameNumber(Object value, Object copy) {
        return value instanceof Number
                && copy instanceof Number
                && value.toString().equals(copy.toString());
    }

    /**
     * Reads a value that this or another release has written.
     *
     * @throws IllegalStateException if the text does not fit the type, or has data that the type would drop
     */
    public @Nullable Object read(String text) {
        try {
            LostProperties properties = new LostProperties();
            Object value = json.readerFor(type).withHandler(properties).readValue(text);
            List<String> lost = properties.hasUnknown() ? findLost(properties, text, value) : List.of();
            if (!lost.isEmpty()) {
                throw unreadable("it would lose the properties " + lost, null);
            }
            return value;
        } catch (JacksonException e) {
            return readWithOtherMappers(text, e);
        }
    }

    /** Reads a text on which the ordinary mapper has failed. */
    private @Nullable Object readWithOtherMappers(String text, JacksonException failure) {
        // An earlier release may have stored a READ_ONLY property that cannot be read, but that the class can derive.
        Optional<Object> derived = ReadOnlyMappers.readAndDerive(text, type);
        if (derived.isPresent()) {
            return derived.get();
        }
        if (needsFallback(failure)) {
            return fallback().read(text);
        }
        throw unreadable(failure.getOriginalMessage(), failure);
    }

    /** Returns whether Jackson has rejected the type itself, and the fallback has not been tried yet. */
    @SuppressWarnings("ReferenceEquality")
    private boolean needsFallback(JacksonException failure) {
        return failure instanceof InvalidDefinitionException && json != FallbackMapper.INSTANCE;
    }

    private JsonCodec fallback() {
        return new JsonCodec(FallbackMapper.INSTANCE, type, description);
    }

    /** Returns whether two stored texts, possibly of different releases, stand for the same value. */
    public boolean isSame(String one, String other) {
        return one.equals(other)
                || DeepComparison.exact()
                        .findDifference(read(one), read(other), type.getRawClass())
                        .isEmpty();
    }

    /**
     * Returns the names of the properties that were lost when the value was read from the text. To find them, it writes
     * the value again and compares the two texts.
     */
    private List<String> findLost(LostProperties properties, String text, @Nullable Object value) {
        String rewritten = json.writerFor(type).writeValueAsString(value);
        return rewritten.equals(text) ? List.of() : properties.find(json.readTree(text), json.readTree(rewritten));
    }

    private IllegalStateException unreadable(String problem, @Nullable Throwable cause) {
        return new IllegalStateException(
                description + " does not fit " + type.toCanonical() + BEFORE_PROBLEM + problem
                        + ". Restore the type, or declare a renamed property with @JsonAlias and a removed one with"
                        + " @JsonIgnoreProperties(\"name\").",
                cause);
    }

    /** Removes the details from an error of {@link #read}, because they can quote a value. Keeps any other error. */
    public static String redact(String error) {
        int index = error.indexOf(BEFORE_PROBLEM);
        return index < 0 ? error : error.substring(0, index);
    }
}
