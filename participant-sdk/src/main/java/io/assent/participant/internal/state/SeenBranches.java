package io.assent.participant.internal.state;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Accumulates the branches of one transaction that are listed in the responses to this service's calls. Each listed
 * {@link BranchMember} is a <i>report</i> with two counts: {@code calls} is the number of calls that the branch has
 * executed, and {@code seen} is the number of responses that the report stands for. For each participant, this class
 * keeps the latest report and the sum of {@code seen}.
 *
 * <p>The commit request carries that sum, and a branch that has executed a different number of calls votes NO (rule
 * L8). A call that was duplicated, or whose response was lost, thus cannot commit unnoticed. This class is not
 * thread-safe.
 */
final class SeenBranches {

    private final Map<String, BranchMember> byParticipant = new TreeMap<>();

    /**
     * Records one report from a response.
     *
     * @return the reason why the transaction must now abort, if any: a NO vote, or two different endpoints or tokens
     *     for one participant
     */
    Optional<String> add(BranchMember reported) {
        BranchMember previous = byParticipant.get(reported.participant());
        byParticipant.put(reported.participant(), previous == null ? reported : merge(previous, reported));
        if (previous != null && !sameBranch(previous.member(), reported.member())) {
            return Optional.of("Two different branches of participant " + reported.participant()
                    + " handled calls in this transaction");
        }
        return reported.member().vote() == Vote.NO
                ? Optional.of("Participant " + reported.participant() + " rolled back its branch")
                : Optional.empty();
    }

    private static boolean sameBranch(Member one, Member other) {
        return one.endpoint().equals(other.endpoint()) && Objects.equals(one.token(), other.token());
    }

    private static BranchMember merge(BranchMember previous, BranchMember reported) {
        BranchMember latest = isLater(previous.member(), reported.member()) ? previous : reported;
        BranchMember merged = latest.withSeen(previous.seen() + reported.seen());
        boolean votedNo =
                previous.member().vote() == Vote.NO || reported.member().vote() == Vote.NO;
        return votedNo ? merged.withVote(Vote.NO) : merged;
    }

    /** Returns whether the first report is more recent than the second. Responses may arrive out of order. */
    private static boolean isLater(Member one, Member other) {
        return one.calls() != null && other.calls() != null && one.calls() > other.calls();
    }

    /** Returns the members to report to this service's caller. */
    List<BranchMember> all() {
        return new ArrayList<>(byParticipant.values());
    }

    /**
     * Returns the members to send with the commit request, with {@code calls} set to the number of responses seen. A
     * vote is included only if it is NO, or if the branch had executed exactly that many calls when it voted.
     */
    List<Member> forCommit() {
        return byParticipant.values().stream().map(SeenBranches::toCommitMember).toList();
    }

    private static Member toCommitMember(BranchMember branch) {
        Member member = branch.member();
        boolean voteIsValid = member.vote() == Vote.NO || Objects.equals(member.calls(), branch.seen());
        return member.withWork(member.token(), branch.seen()).withVote(voteIsValid ? member.vote() : null);
    }
}
