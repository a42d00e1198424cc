package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.participant.ReadOnlyVotes;
import java.util.function.Consumer;

/**
 * The collaborators that all branches of a participant share.
 *
 * @param onDropped called once for each branch, when it no longer holds anything that would be lost
 */
record BranchCollaborators(
        Ledger ledger,
        StallDetector stalls,
        NoticeCounters notices,
        RecentAborts recentAborts,
        ReadOnlyVotes readOnlyVotes,
        PeerInquirer peers,
        Consumer<LiveBranch> onDropped) {}
