package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.CommitBranch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts branches to their form in requests to a coordinator. */
final class MemberConverter {

    private MemberConverter() {}

    static BranchRequest enlistment(Member branch) {
        return new BranchRequest(
                branch.participant(),
                branch.endpoint(),
                branch.fallbackEndpoint(),
                names(branch.protocols()),
                branch.onePhase(),
                branch.token(),
                branch.calls(),
                name(branch.vote()));
    }

    static List<@Nullable CommitBranch> commitBranches(List<Member> members) {
        return members.stream()
                .<@Nullable CommitBranch>map(member -> new CommitBranch(
                        member.participant(),
                        member.endpoint(),
                        member.fallbackEndpoint(),
                        names(member.protocols()),
                        member.onePhase(),
                        member.token(),
                        member.calls(),
                        name(member.vote())))
                .toList();
    }

    private static List<@Nullable String> names(List<Protocol> protocols) {
        return protocols.stream().<@Nullable String>map(Protocol::name).toList();
    }

    private static @Nullable String name(@Nullable Vote vote) {
        return vote == null ? null : vote.name();
    }
}
