package io.assent.participant;

import org.jspecify.annotations.Nullable;

/**
 * Internal: a live branch that a caller knows from an earlier response.
 *
 * @param participant the participant id
 * @param token the token that identifies the live branch (rule L8)
 * @param endpoint the endpoint of the instance that holds the branch, or null if the caller did not send it
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public record LiveMember(
        String participant, String token, @Nullable String endpoint) {}
