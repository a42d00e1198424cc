package io.assent.protocol.api;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/transactions/{id}/commit}. The body and all of its fields are optional.
 *
 * <p>This is a class because a record cannot have a component named {@code wait}. The names of the constructor
 * parameters and getters determine the JSON field names.
 */
public final class CommitRequest {

    private final @Nullable List<@Nullable CommitBranch> branches;
    private final @Nullable String await;
    private final @Nullable String wait;

    /**
     * Creates a commit request.
     *
     * @param branches all branches known to the initiator; null commits the enlisted branches, and an empty list states
     *     that the transaction has no branches
     * @param await when to respond: COMPLETION (the default) after every branch has acknowledged, or DECISION as soon
     *     as the outcome is decided; with THREE_PHASE, DECISION responds when all branches have pre-committed, or after
     *     5 s
     * @param wait the maximum time to wait before responding, as a duration such as 5s or PT5S, at most 60 s;
     *     defaults to 10 s
     */
    public CommitRequest(
            @Nullable List<@Nullable CommitBranch> branches, @Nullable String await, @Nullable String wait) {
        this.branches = branches;
        this.await = await;
        this.wait = wait;
    }

    /** Returns all branches known to the initiator, or null to commit the enlisted branches. */
    public @Nullable List<@Nullable CommitBranch> getBranches() {
        return branches;
    }

    /** Returns when to respond: COMPLETION, DECISION, or null for the default. */
    public @Nullable String getAwait() {
        return await;
    }

    /** Returns the maximum time to wait before responding as a duration, or null for the default. */
    public @Nullable String getWait() {
        return wait;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CommitRequest request
                && Objects.equals(branches, request.branches)
                && Objects.equals(await, request.await)
                && Objects.equals(wait, request.wait);
    }

    @Override
    public int hashCode() {
        return Objects.hash(branches, await, wait);
    }

    @Override
    public String toString() {
        return "CommitRequest[branches=" + branches + ", await=" + await + ", wait=" + wait + "]";
    }
}
