package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/transactions/{id}/resolution}, with which an operator resolves a branch manually.
 * All fields are required, except that callers who authenticate with their own secret may omit {@code by}.
 *
 * @param branch the participant id of the branch
 * @param outcome {@code COMMITTED} or {@code ABORTED}: the actual state of the branch's data, as verified or
 *     established by the operator
 * @param by the operator's name, at most 64 characters; required unless the caller has its own credential, in which
 *     case it must be omitted or equal the caller's name
 * @param reason the operator's explanation for the audit log, at most 1,024 characters
 */
public record ResolutionRequest(
        @Nullable String branch,
        @Nullable String outcome,
        @Nullable String by,
        @Nullable String reason) {}
