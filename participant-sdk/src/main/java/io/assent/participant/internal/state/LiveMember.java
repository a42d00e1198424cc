package io.assent.participant.internal.state;

import org.jspecify.annotations.Nullable;

/**
 * A live branch that a caller knows from an earlier response.
 *
 * @param participant the participant id
 * @param token the token that identifies the live branch (rule L8)
 * @param endpoint the endpoint of the instance that holds the branch, or null if the caller did not send it
 */
public record LiveMember(
        String participant, String token, @Nullable String endpoint) {}
