package io.assent.protocol.saga;

import org.jspecify.annotations.Nullable;

/**
 * A request that is due to a participant. A participant has at most one at a time.
 *
 * @param participant the participant's number
 * @param relation the link to call; never STATUS, which only substitutes for a repeated request
 * @param status the state to report to an {@code after} link, and otherwise null
 */
public record Callback(
        int participant, Relation relation, @Nullable SagaStatus status) {}
