package io.assent.participant.internal.saga;

import io.assent.participant.internal.value.JsonCodec;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The result of a step, as the step returns it or as its compensation takes it.
 *
 * <p>It is stored as JSON. For a {@link ResponseEntity}, that is the body, and it follows a line that consists of "^" and
 * a JSON object with the status and some headers. Each form can be read as the other one.
 *
 * @param value converts the result, or the body of an entity
 */
record StepResult(JsonCodec value, boolean isEntity) {

    private static final String ENTITY_MARK = "^";
    private static final String STATUS = "status";

    /** Replaces a value that cannot be restored. No compensation takes it, so only a retry misses it. */
    private static final String OMITTED = "";

    /** The headers that describe the result. Others, such as cookies, can belong to one exchange. */
    private static final List<String> HEADERS =
            List.of(HttpHeaders.LOCATION, HttpHeaders.CONTENT_TYPE, HttpHeaders.ETAG);

    /** Returns the form of a result of the codec's type. */
    static StepResult of(JsonCodec declared) {
        return declared.type().hasRawClass(ResponseEntity.class)
                ? new StepResult(
                        new JsonCodec(
                                declared.json(), declared.type().containedTypeOrUnknown(0), declared.description()),
                        true)
                : new StepResult(declared, false);
    }

    /** Returns false for {@code Object} and {@code ResponseEntity<?>}. */
    boolean hasDeclaredType() {
        return !value.type().isJavaLangObject();
    }

    /** Returns whether a stored result, or the body of a stored entity, is this JSON. */
    static boolean hasValue(String stored, String json) {
        return json.equals(stored.startsWith(ENTITY_MARK) ? stored.substring(stored.indexOf('\n') + 1) : stored);
    }

    /**
     * Returns the text to store.
     *
     * @param taken whether the compensation takes the result, which must then be restorable
     */
    String write(@Nullable Object result, boolean taken) {
        return write(
                result,
                body -> taken
                        ? value.write(body)
                        : value.writeIfRestorable(body).orElse(OMITTED));
    }

    /** Returns the text to store once the flush has added generated values, which must not fail the step. */
    String rewrite(@Nullable Object result, boolean taken, String stored) {
        try {
            return hasValue(stored, OMITTED) ? stored : write(result, value::writeApproximately);
        } catch (IllegalArgumentException e) {
            if (taken) {
                throw e; // The earlier text may lack the IDs that the compensation needs.
            }
            return write(result, false);
        }
    }

    private String write(@Nullable Object result, Function<@Nullable Object, String> writer) {
        if (!(result instanceof ResponseEntity<?> entity)) {
            return writer.apply(result);
        }
        ObjectNode head = value.json()
                .createObjectNode()
                .put(STATUS, entity.getStatusCode().value());
        for (String name : HEADERS) {
            Optional.ofNullable(entity.getHeaders().getFirst(name)).ifPresent(text -> head.put(name, text));
        }
        return ENTITY_MARK + value.json().writeValueAsString(head) + "\n" + writer.apply(entity.getBody());
    }

    @Nullable
    Object read(String stored) {
        if (!stored.startsWith(ENTITY_MARK)) {
            Object result = readValue(stored);
            return isEntity ? ResponseEntity.ok(result) : result;
        }
        int end = stored.indexOf('\n');
        Object body = readValue(stored.substring(end + 1));
        if (!isEntity) {
            return body;
        }
        JsonNode head = value.json().readTree(stored.substring(ENTITY_MARK.length(), end));
        ResponseEntity.BodyBuilder entity =
                ResponseEntity.status(head.get(STATUS).asInt());
        HEADERS.stream()
                .filter(head::has)
                .forEach(name -> entity.header(name, head.get(name).asString()));
        return entity.body(body);
    }

    private @Nullable Object readValue(String json) {
        if (json.equals(OMITTED)) {
            throw new IllegalStateException(
                    value.description() + " was not stored, because it cannot be read back from JSON as "
                            + value.type().toCanonical()
                            + ". Declare and return a record whose components have exact types, so that later calls can be repeated.");
        }
        return value.read(json);
    }
}
