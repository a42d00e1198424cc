package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * One line of the response to {@code POST /v1/batch}. It contains the response that one request would have received if
 * it had been sent individually. Lines are streamed as soon as they are ready, in any order.
 *
 * @param request the zero-based index of the request in the batch
 * @param status the HTTP status code, or 102 in the interim line that tells the caller to commit its local branch
 * @param retryAfter the number of seconds to wait before retrying the request; usually absent
 * @param leader the base URL of the group's leader; present only if the leader is not the node that received the batch
 * @param transaction the transaction; absent if the request failed or enlisted a branch
 * @param problem the error details; absent if the request succeeded
 * @param horizon the horizon of the transaction's group, if it has one; present only in an interim line
 * @param branch the branch that the request enlisted
 */
public record BatchAnswer(
        int request,
        int status,
        @Nullable String retryAfter,
        @Nullable String leader,
        @Nullable TransactionView transaction,
        @Nullable ProblemView problem,
        @Nullable String horizon,
        @Nullable BranchView branch) {

    /** The status of an interim line, which precedes the final line of its request. */
    public static final int INTERIM = 102;

    /** Creates the line that tells the sender of a commit request to commit its local branch. */
    public static BatchAnswer interim(int request, @Nullable String horizon) {
        return new BatchAnswer(request, INTERIM, null, null, null, null, horizon, null);
    }
}
