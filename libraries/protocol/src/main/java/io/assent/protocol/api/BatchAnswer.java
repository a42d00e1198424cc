package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * One line of the response to {@code POST /v1/batch}. It contains the response that one request would have received if
 * it had been sent individually. Lines are streamed as soon as they are ready, in any order.
 *
 * @param request the zero-based index of the request in the batch
 * @param status the HTTP status code
 * @param retryAfter the number of seconds to wait before retrying the request; usually absent
 * @param leader the base URL of the group's leader; present only if the leader is not the node that received the batch
 * @param transaction the transaction; absent if the request failed
 * @param problem the error details; absent if the request succeeded
 */
public record BatchAnswer(
        int request,
        int status,
        @Nullable String retryAfter,
        @Nullable String leader,
        @Nullable TransactionView transaction,
        @Nullable ProblemView problem) {}
