package io.assent.coordinator.search;

import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.rest.FieldErrors;
import io.assent.coordinator.rest.InputFormats;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates the query parameters of a search.
 *
 * <p>An empty value counts as absent. An unknown parameter is rejected, because silently ignoring a misspelled filter
 * would return misleading results.
 */
final class SearchParameterParser {

    /** The value of the {@code attention} filter that matches every kind of problem. */
    static final String ANY = "ANY";

    private static final int DEFAULT_LIMIT = 50;
    private static final int MAX_LIMIT = 500;
    private static final String LABEL = "label";
    private static final List<String> KNOWN = List.of(
            "state",
            "outcome",
            "attention",
            "protocol",
            "participant",
            "name",
            "initiator",
            "cause",
            "id",
            LABEL,
            "from",
            "to",
            "olderThan",
            "limit",
            "cursor");

    /** A part of an ID, which may follow the ellipsis with which the console shortens one. */
    private static final Pattern ID_PART = Pattern.compile("[….]*([0-9a-v]{4,40})");

    /** The filters that can be evaluated at the moment an event occurs. */
    private static final List<String> LIVE =
            List.of("state", "outcome", "protocol", "participant", "name", "initiator", LABEL);

    private final Map<String, String[]> given;
    private final List<String> known;
    private final FieldErrors errors = new FieldErrors();

    private SearchParameterParser(Map<String, String[]> given, List<String> known) {
        this.given = given;
        this.known = known;
    }

    /**
     * Parses the parameters of a transaction search.
     *
     * @throws RuntimeException if a parameter is invalid; results in a 400 response
     */
    static SearchCriteria read(Map<String, String[]> parameters) {
        return new SearchParameterParser(parameters, KNOWN).read();
    }

    /** Parses the parameters of the live event stream, which supports fewer filters. */
    static SearchCriteria readLive(Map<String, String[]> parameters) {
        return new SearchParameterParser(parameters, LIVE).read();
    }

    private SearchCriteria read() {
        given.keySet().stream()
                .filter(name -> !known.contains(name))
                .sorted()
                .forEach(name -> errors.add(
                        name.length() > 64 ? "(long name)" : name,
                        "is not a supported filter; use one of " + String.join(", ", known)));
        SearchCriteria criteria = new SearchCriteria(
                id(),
                constant("state", Transaction.State.class),
                constant("outcome", Outcome.class),
                attention(),
                constant("protocol", Protocol.class),
                singleValue("participant"),
                singleValue("name"),
                singleValue("initiator"),
                singleValue("cause"),
                labels(),
                instant("from", 0),
                instant("to", Long.MAX_VALUE),
                olderThan(),
                limit(),
                cursor());
        errors.throwIfAny();
        return criteria;
    }

    private List<String> allValues(String field) {
        return Arrays.stream(given.getOrDefault(field, new String[0]))
                .filter(value -> !value.isEmpty())
                .toList();
    }

    private @Nullable String singleValue(String field) {
        List<String> values = allValues(field);
        errors.require(values.size() <= 1, field, "is specified " + values.size() + " times, but is allowed only once");
        return values.isEmpty() ? null : values.getFirst();
    }

    private <E extends Enum<E>> @Nullable E constant(String field, Class<E> names) {
        return errors.constant(singleValue(field), names.getEnumConstants(), field);
    }

    private @Nullable Set<Attention.Code> attention() {
        String text = singleValue("attention");
        if (text == null || text.equalsIgnoreCase(ANY)) {
            return text == null ? null : EnumSet.allOf(Attention.Code.class);
        }
        Optional<Attention.Code> code = InputFormats.parseConstant(text, Attention.Code.values());
        if (code.isPresent()) {
            return EnumSet.of(code.get());
        }
        errors.add(
                "attention",
                Stream.concat(
                                Stream.of(ANY),
                                Arrays.stream(Attention.Code.values()).map(Enum::name))
                        .collect(Collectors.joining(", ", "must be one of ", "")));
        return null;
    }

    private @Nullable String id() {
        String text = singleValue("id");
        if (text == null) {
            return null;
        }
        Matcher part = ID_PART.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (part.matches()) {
            return part.group(1);
        }
        errors.add("id", "must be a transaction ID, or at least 4 consecutive characters of one");
        return null;
    }

    private List<String> labels() {
        List<String> labels = allValues(LABEL);
        Set<String> keys = new HashSet<>();
        for (String text : labels) {
            int colon = text.indexOf(':');
            if (colon > 0) {
                String key = text.substring(0, colon);
                errors.require(keys.add(key), LABEL, "specifies the key " + key + " twice");
            }
        }
        return labels;
    }

    private long instant(String field, long fallback) {
        String text = singleValue(field);
        try {
            return text == null ? fallback : Instant.parse(text).toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            errors.add(field, "must be an instant such as 2026-01-31T12:00:00Z");
            return fallback;
        }
    }

    private long olderThan() {
        Duration age = errors.duration(singleValue("olderThan"), Duration.ZERO, "olderThan");
        errors.require(!age.isNegative(), "olderThan", "must not be negative");
        try {
            return age.toMillis();
        } catch (ArithmeticException e) {
            errors.add("olderThan", "is out of range");
            return 0;
        }
    }

    private int limit() {
        String text = singleValue("limit");
        if (text == null) {
            return DEFAULT_LIMIT;
        }
        int limit = text.matches("[0-9]{1,4}") ? Integer.parseInt(text) : 0;
        errors.require(limit >= 1 && limit <= MAX_LIMIT, "limit", "must be an integer between 1 and " + MAX_LIMIT);
        return limit;
    }

    private @Nullable Position cursor() {
        String text = singleValue("cursor");
        Position position = text == null ? null : Position.parse(text).orElse(null);
        errors.require(
                text == null || position != null, "cursor", "must be the value of \"next\" from a previous response");
        return position;
    }
}
