package io.assent.participant.internal.value;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts the result of a step, or of a call with an idempotency key, to and from a {@link StoredResult}. An instance
 * stands for one declared type, such as a step's return type, or the type of the parameter in which its compensation
 * takes the result.
 *
 * <p>One of these two types can be a {@link ResponseEntity} (an <i>entity</i> below) while the other is not. A stored
 * entity can therefore be read as its body, and a plain value as an entity with status 200. An entity is stored as its
 * body and its <i>head</i>, which has the status and some headers.
 *
 * @param value converts a plain result, or the body of an entity
 * @param isEntity whether the declared type is {@code ResponseEntity}
 */
public record ResultCodec(JsonCodec value, boolean isEntity) {

    private static final String STATUS = "status";

    /** The headers that are stored. Others, such as cookies, may be valid only for the original request. */
    private static final List<String> HEADERS =
            List.of(HttpHeaders.LOCATION, HttpHeaders.CONTENT_TYPE, HttpHeaders.ETAG);

    private static final Supplier<JsonMapper> CALL_MAPPER = SingletonSupplier.of(JsonCodec::newMapper);

    /** Who reads a stored result. */
    public enum Reader {

        /** The compensation takes it, so the step fails if its result cannot be restored. */
        COMPENSATION,

        /** Only a retry of the step receives it, so a result that cannot be restored is omitted. */
        RETRY_ONLY
    }

    /** Returns the converter for results of the codec's type. */
    public static ResultCodec of(JsonCodec declared) {
        return declared.type().hasRawClass(ResponseEntity.class)
                ? new ResultCodec(
                        new JsonCodec(
                                declared.json(), declared.type().containedTypeOrUnknown(0), declared.description()),
                        true)
                : new ResultCodec(declared, false);
    }

    /** Returns the converter for the result of a transaction or saga with an idempotency key. */
    public static ResultCodec ofCall(Type declared, String name) {
        JsonMapper json = CALL_MAPPER.get();
        Type boxed = declared instanceof Class<?> plain ? ClassUtils.resolvePrimitiveIfNecessary(plain) : declared;
        return of(new JsonCodec(json, json.constructType(boxed), "The result of \"" + name + "\""));
    }

    /**
     * Returns the text from which {@link #read} restores the result.
     *
     * @throws IllegalArgumentException if it cannot be restored
     */
    public String write(@Nullable Object result) {
        return writeWith(result, value::write).format();
    }

    /**
     * Returns whether the value has a specific type, which is false for {@code Object} and {@code ResponseEntity<?>}.
     */
    public boolean hasDeclaredType() {
        return !value.type().isJavaLangObject();
    }

    public StoredResult write(@Nullable Object result, Reader reader) {
        return switch (reader) {
            case COMPENSATION -> writeWith(result, value::write);
            case RETRY_ONLY ->
                writeWith(result, body -> value.writeIfRestorable(body).orElse(StoredResult.OMITTED));
        };
    }

    /**
     * Writes the result again after the flush of the persistence context has added generated values, such as IDs and
     * timestamps. The application has not chosen those values, so a loss of precision does not fail the step. They are
     * stored as exactly as JSON allows.
     */
    public StoredResult rewrite(@Nullable Object result, Reader reader, StoredResult beforeFlush) {
        try {
            return beforeFlush.isOmitted() ? beforeFlush : writeWith(result, value::writeApproximately);
        } catch (IllegalArgumentException e) {
            if (reader == Reader.COMPENSATION) {
                throw e; // beforeFlush is no substitute, because it may lack IDs that the compensation needs.
            }
            return write(result, Reader.RETRY_ONLY);
        }
    }

    private StoredResult writeWith(@Nullable Object result, Function<@Nullable Object, String> toJson) {
        return result instanceof ResponseEntity<?> entity
                ? new StoredResult(writeHead(entity), toJson.apply(entity.getBody()))
                : new StoredResult(null, toJson.apply(result));
    }

    private String writeHead(ResponseEntity<?> entity) {
        ObjectNode head = value.json()
                .createObjectNode()
                .put(STATUS, entity.getStatusCode().value());
        for (String name : HEADERS) {
            Optional.ofNullable(entity.getHeaders().getFirst(name)).ifPresent(text -> head.put(name, text));
        }
        return value.json().writeValueAsString(head);
    }

    /** Parses the text of a {@link StoredResult}, and returns the result as the declared type. */
    public @Nullable Object read(String text) {
        StoredResult stored = StoredResult.parse(text);
        Object body = readValue(stored);
        if (!isEntity) {
            return body;
        }
        String head = stored.entityHead();
        return head == null ? ResponseEntity.ok(body) : readHead(head).body(body);
    }

    private ResponseEntity.BodyBuilder readHead(String json) {
        JsonNode head = value.json().readTree(json);
        ResponseEntity.BodyBuilder entity =
                ResponseEntity.status(head.get(STATUS).asInt());
        HEADERS.stream()
                .filter(head::has)
                .forEach(name -> entity.header(name, head.get(name).asString()));
        return entity;
    }

    private @Nullable Object readValue(StoredResult stored) {
        if (stored.isOmitted()) {
            throw new IllegalStateException(
                    value.description() + " was not stored, because it cannot be read back from JSON as "
                            + value.type().toCanonical()
                            + ". Declare and return a record whose components have exact types, so that later calls can be repeated.");
        }
        return value.read(stored.value());
    }
}
