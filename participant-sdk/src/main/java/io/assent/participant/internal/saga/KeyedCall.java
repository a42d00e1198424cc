package io.assent.participant.internal.saga;

import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.saga.SagaDefinition;
import org.jspecify.annotations.Nullable;

/**
 * What one call of a saga with an idempotency key asks for.
 *
 * @param expectsResult false if a repeated call simply returns
 * @param result stores the result for a repeated call, or null
 * @param arguments the text from which the service can repeat the call by itself, or null
 * @param repeatedKey the key's hash if the service itself makes this call, and otherwise null.
 */
record KeyedCall(
        SagaDefinition definition,
        boolean expectsResult,
        @Nullable ResultCodec result,
        FinalExceptions finalExceptions,
        @Nullable String arguments,
        @Nullable String repeatedKey) {

    /** Describes a call of {@code Sagas}, whose work cannot be stored. */
    static KeyedCall of(SagaDefinition definition, boolean expectsResult, @Nullable ResultCodec result) {
        return new KeyedCall(definition, expectsResult, result, FinalExceptions.NONE, null, null);
    }

    boolean isRepeatedByService() {
        return repeatedKey != null;
    }
}
