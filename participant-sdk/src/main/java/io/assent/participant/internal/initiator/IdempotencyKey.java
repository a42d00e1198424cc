package io.assent.participant.internal.initiator;

import io.assent.participant.internal.value.ResultCodec;
import org.jspecify.annotations.Nullable;

/**
 * Identifies one business operation across retries, so that it commits at most once.
 *
 * @param value any text that is unique for the operation, such as {@code "pay-" + orderId}. Only its hash is sent
 * @param fingerprint a description of the request, or null. A retry with the same key and another fingerprint is
 *     rejected with the problem {@code idempotency-conflict}
 * @param result stores the result of the work for a repeated call, or null if the application has not asked for that
 */
record IdempotencyKey(
        String value,
        @Nullable String fingerprint,
        @Nullable ResultCodec result) {

    /**
     * Validates the key.
     *
     * @throws IllegalArgumentException if the value is blank
     */
    IdempotencyKey {
        if (value.isBlank()) {
            throw new IllegalArgumentException("An idempotency key must not be blank. Use an ID of the operation.");
        }
    }
}
