package io.assent.participant.internal.state;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the {@code Assent-Branch} header, which identifies a live branch that a call has used.
 *
 * @param member the participant, with the number of {@code calls} that its branch has executed and the vote, if any,
 *     cast after those calls
 * @param seen the number of responses naming the participant that this entry represents (rule L8), at least 1. If the
 *     service works in its own branch without a call, each unit of work counts as a response
 * @param address where the instance that holds the branch accepts calls by another transport than that of its endpoint,
 *     or null
 */
public record BranchMember(
        Member member, int seen, @Nullable String address) {

    public BranchMember {
        if (seen < 1) {
            throw new IllegalArgumentException("seen must be at least 1, but is " + seen);
        }
    }

    /** Creates an entry without an address. */
    public BranchMember(Member member, int seen) {
        this(member, seen, null);
    }

    /** Creates an entry that represents a single response. */
    public static BranchMember of(Member member) {
        return new BranchMember(member, 1);
    }

    /** Returns the participant id. */
    public String participant() {
        return member.participant();
    }

    /** Returns a copy with the given number of responses. */
    public BranchMember withSeen(int newSeen) {
        return new BranchMember(member, newSeen, address);
    }

    /** Returns a copy with the given vote. */
    public BranchMember withVote(@Nullable Vote vote) {
        return new BranchMember(member.withVote(vote), seen, address);
    }
}
