package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * The request body with which an operator cancels, closes, releases, retries or settles a saga.
 *
 * @param step the number of a step; required to settle, optional to retry, and otherwise not allowed
 * @param result COMPENSATED or COMPLETED, whichever the operator has done; only to settle, and required for a step of a
 *     nested saga
 * @param by the operator's name, at most 64 characters; optional for a retry, and for a caller with its own credential
 * @param reason the operator's explanation, at most 200 characters; optional for a retry
 */
public record SagaActionRequest(
        @Nullable Integer step,
        @Nullable String result,
        @Nullable String by,
        @Nullable String reason) {}
