package io.assent.participant.saga;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which {@link Sagas#execute} runs a saga. They correspond to the attributes of {@link Saga}. A
 * definition is immutable.
 *
 * <pre>
 * SagaDefinition definition = SagaDefinition.of("trip", Duration.ofMinutes(10)).withIdempotencyKey(trip.id());
 * sagas.executeWithoutResult(definition, () -&gt; book(trip));
 * </pre>
 *
 * @since 0.1.0
 */
public final class SagaDefinition {

    private final String name;
    private final Duration timeout;
    private final @Nullable String key;
    private final @Nullable String idempotencyKey;
    private final @Nullable String fingerprint;

    private SagaDefinition(
            String name,
            Duration timeout,
            @Nullable String key,
            @Nullable String idempotencyKey,
            @Nullable String fingerprint) {
        this.name = name;
        this.timeout = timeout;
        this.key = key;
        this.idempotencyKey = idempotencyKey;
        this.fingerprint = fingerprint;
    }

    /**
     * Returns a definition without keys.
     *
     * @param name a human-readable name of at most 128 characters
     * @param timeout the time after which the saga is cancelled unless it has closed (ended successfully)
     */
    public static SagaDefinition of(String name, Duration timeout) {
        return new SagaDefinition(name, timeout, null, null, null);
    }

    /** Returns a definition with this {@linkplain Saga#key business key}, or with none if it is null. */
    public SagaDefinition withKey(@Nullable String key) {
        return new SagaDefinition(name, timeout, key, idempotencyKey, fingerprint);
    }

    /**
     * Returns a definition with this {@linkplain Saga#idempotencyKey idempotency key}, or with none if it is null.
     *
     * @throws IllegalArgumentException if the key is blank
     */
    public SagaDefinition withIdempotencyKey(@Nullable String idempotencyKey) {
        return withIdempotencyKey(idempotencyKey, null);
    }

    /**
     * Returns a definition like {@link #withIdempotencyKey(String)}, with a fingerprint that detects the reuse of the
     * key for a different request.
     *
     * @param fingerprint a description of the request, or null. A call with the same key and another fingerprint throws
     *     {@link SagaException}.
     */
    public SagaDefinition withIdempotencyKey(@Nullable String idempotencyKey, @Nullable String fingerprint) {
        if (idempotencyKey != null && idempotencyKey.isBlank()) {
            throw new IllegalArgumentException("An idempotency key must not be blank. Use an ID of the operation.");
        }
        return new SagaDefinition(name, timeout, key, idempotencyKey, fingerprint);
    }

    /** Returns the name of the saga. */
    public String name() {
        return name;
    }

    /** Returns the time after which the saga is cancelled unless it has closed. */
    public Duration timeout() {
        return timeout;
    }

    /** Returns the business key, or null. */
    public @Nullable String key() {
        return key;
    }

    /** Returns the idempotency key, or null. */
    public @Nullable String idempotencyKey() {
        return idempotencyKey;
    }

    /** Returns the fingerprint of the request, or null. */
    public @Nullable String fingerprint() {
        return fingerprint;
    }
}
