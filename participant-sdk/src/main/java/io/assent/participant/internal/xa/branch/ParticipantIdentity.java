package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.state.BranchMember;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import io.assent.protocol.participant.Work;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The id and endpoints of a participant.
 *
 * @param participant the participant id
 * @param endpoint supplies the URL to which coordinators send messages; throws while the URL is not yet known
 * @param fallbackEndpoint the URL that coordinators may use if this instance is gone, or null
 * @param address supplies the {@linkplain BranchMember#address other address} of this instance, or null
 * @param onePhase whether a branch that has written its row can prove a one-phase commit
 */
public record ParticipantIdentity(
        String participant,
        Supplier<String> endpoint,
        @Nullable String fallbackEndpoint,
        Supplier<@Nullable String> address,
        boolean onePhase) {

    /** The protocols that this participant supports, which is all of them. */
    static final List<Protocol> PROTOCOLS = List.of(Protocol.values());

    /** Returns the member that reports the given work. */
    public BranchMember member(Work work, int seen, @Nullable Vote vote) {
        Member member = new Member(
                participant,
                endpoint.get(),
                fallbackEndpoint,
                PROTOCOLS,
                onePhase && work.writing(),
                work.token(),
                work.calls(),
                vote);
        return new BranchMember(member, seen, address.get());
    }

    /** Returns a member with a NO vote, which aborts the transaction although it has no live branch here. */
    public BranchMember memberVotingNo() {
        return BranchMember.of(
                new Member(participant, endpoint.get(), fallbackEndpoint, PROTOCOLS, false, null, null, Vote.NO));
    }
}
