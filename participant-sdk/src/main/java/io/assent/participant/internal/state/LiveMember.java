package io.assent.participant.internal.state;

import org.jspecify.annotations.Nullable;

/**
 * A live branch that a caller knows from an earlier response.
 *
 * @param participant the participant id
 * @param token the token that identifies the live branch (rule L8)
 * @param endpoint the endpoint of the instance that holds the branch, or null if the caller did not send it
 * @param address the {@linkplain BranchMember#address other address} of that instance, or null
 */
public record LiveMember(
        String participant,
        String token,
        @Nullable String endpoint,
        @Nullable String address) {

    /** Creates a branch without an address. */
    public LiveMember(String participant, String token, @Nullable String endpoint) {
        this(participant, token, endpoint, null);
    }

    /** Returns whether the instance that holds the branch has this scheme, host and port. */
    public boolean isAt(String origin) {
        return origin.equals(address) || (endpoint + "/").startsWith(origin + "/");
    }
}
