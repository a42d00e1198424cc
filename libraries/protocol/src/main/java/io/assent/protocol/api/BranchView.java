package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * A branch of a transaction, as returned by the API.
 *
 * @param participant the participant id, which is also the branch id
 * @param endpoint the URL to which the branch's messages are sent; null if only the branch's vote is still retained
 * @param fallbackEndpoint the URL for second-phase messages if the endpoint refuses connections, or null
 * @param state WORKING, PREPARED, PRE_COMMITTED, COMMITTED, ABORTED or UNKNOWN; after a heuristic outcome or a
 *     resolution, it can differ from the transaction's outcome
 * @param vote YES, NO or READ_ONLY; null if the branch has not voted
 * @param attempts the number of messages sent to the branch; null after a leader change
 * @param lastError the reason why the last message received no reply; null if it received one, or after a leader change
 */
public record BranchView(
        String participant,
        @Nullable String endpoint,
        @Nullable String fallbackEndpoint,
        String state,
        @Nullable String vote,
        @Nullable Integer attempts,
        @Nullable String lastError) {}
