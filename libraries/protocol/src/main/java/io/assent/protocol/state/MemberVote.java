package io.assent.protocol.state;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import java.util.List;

/**
 * The part of a member that is retained after its transaction has finished.
 *
 * @param participant the participant id
 * @param vote YES if the branch committed, or READ_ONLY if it ended with its vote
 */
public record MemberVote(String participant, Vote vote) {

    /** Extracts the votes of a decision's members. A member without a vote (one-phase commit) counts as YES. */
    public static List<MemberVote> of(List<Member> members) {
        return members.stream()
                .map(m -> new MemberVote(m.participant(), m.vote() == null ? Vote.YES : m.vote()))
                .toList();
    }

    /** Returns whether the participant is among the members and voted YES. */
    static boolean hasVotedYes(List<MemberVote> members, String participant) {
        return members.stream().anyMatch(m -> m.participant().equals(participant) && m.vote() == Vote.YES);
    }
}
