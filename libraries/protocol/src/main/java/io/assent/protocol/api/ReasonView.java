package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * The reason why a transaction aborted, as returned by the API.
 *
 * @param code the cause of the abort
 * @param branch the participant that caused the abort; absent if no participant did
 * @param message the explanation supplied by the participant or the initiator; absent if there is none
 */
public record ReasonView(
        String code, @Nullable String branch, @Nullable String message) {}
