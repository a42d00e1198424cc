package io.assent.protocol;

import io.assent.protocol.wire.IdSyntax;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A participant in a transaction, with the information needed to reach and identify its branch.
 *
 * <p>The member list is frozen when commit is requested. The frozen list is called J in the rules and in the
 * literature.
 *
 * @param participant the participant id, matching {@code [A-Za-z0-9._-]{1,64}}; it identifies one resource and also
 *     serves as the branch id
 * @param endpoint the absolute URL to which the branch's messages are sent
 * @param fallbackEndpoint the endpoint for second-phase messages if {@code endpoint} refuses connections, or null
 * @param protocols the commit protocols that the participant supports, sorted and without duplicates
 * @param onePhase whether the participant supports one-phase commit and can prove its outcome afterwards
 * @param token the token of the live branch that did the work (rule L8), or null if the participant cannot lose work in
 *     a restart
 * @param calls the number of business calls for which the initiator received a response (rule L8), 0 or more, or null
 *     if not reported
 * @param vote the vote that was handed over or collected, or null if there is none yet
 */
public record Member(
        String participant,
        String endpoint,
        @Nullable String fallbackEndpoint,
        List<Protocol> protocols,
        boolean onePhase,
        @Nullable String token,
        @Nullable Integer calls,
        @Nullable Vote vote) {

    /**
     * The protocols assumed for a participant that declares none. PAXOS_COMMIT is included because the leader can relay
     * the participant's vote to the acceptors. THREE_PHASE must be declared explicitly.
     */
    public static final List<Protocol> DEFAULT_PROTOCOLS = List.of(Protocol.TWO_PHASE, Protocol.PAXOS_COMMIT);

    public Member {
        protocols = List.copyOf(protocols);
    }

    /** Creates a member with the given id and endpoint, and defaults for everything else. */
    public static Member of(String participant, String endpoint) {
        return new Member(participant, endpoint, null, DEFAULT_PROTOCOLS, false, null, null, null);
    }

    /** Returns this branch as an {@linkplain #onlyExpected expected} one. */
    public Member asExpected() {
        return new Member(participant, "", null, protocols, false, token, 0, null);
    }

    /**
     * Returns whether the branch has been enlisted only by a caller that may not name its endpoint (L9). The
     * commit request must list it, and no message is sent to it until then.
     */
    public boolean onlyExpected() {
        return endpoint.isEmpty() && enlistedItself();
    }

    /** Returns whether the text is a valid participant id. */
    public static boolean isParticipantId(String text) {
        return IdSyntax.isValid(text);
    }

    /** Returns whether the branch has enlisted itself, before the initiator has seen a response from it (L9). */
    public boolean enlistedItself() {
        return calls != null && calls == 0;
    }

    /** Returns a copy with the given vote. */
    public Member withVote(@Nullable Vote newVote) {
        return new Member(participant, endpoint, fallbackEndpoint, protocols, onePhase, token, calls, newVote);
    }

    /** Returns a copy with the given fallback endpoint. */
    public Member withFallback(@Nullable String url) {
        return new Member(participant, endpoint, url, protocols, onePhase, token, calls, vote);
    }

    /** Returns a copy with the given token and call count. */
    public Member withWork(@Nullable String newToken, @Nullable Integer newCalls) {
        return new Member(participant, endpoint, fallbackEndpoint, protocols, onePhase, newToken, newCalls, vote);
    }

    /** Returns whether the two lists contain the same participants, in any order. */
    public static boolean sameParticipants(List<Member> first, List<Member> second) {
        return first.size() == second.size() && participants(first).equals(participants(second));
    }

    private static Set<String> participants(List<Member> members) {
        return members.stream().map(Member::participant).collect(Collectors.toUnmodifiableSet());
    }
}
