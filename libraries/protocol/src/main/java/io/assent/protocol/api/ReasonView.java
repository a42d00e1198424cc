package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * The reason why a transaction aborted, as returned by the API.
 *
 * @param code the kind of the abort
 * @param branch the participant that caused the abort; absent if no participant did
 * @param message the explanation supplied by the participant or the initiator; absent if there is none
 * @param cause the service and the kind of its failure, such as {@code stock: 409}, or else the code; a text for
 *     operators, by which aborts can be grouped
 */
public record ReasonView(
        String code,
        @Nullable String branch,
        @Nullable String message,
        @Nullable String cause) {}
