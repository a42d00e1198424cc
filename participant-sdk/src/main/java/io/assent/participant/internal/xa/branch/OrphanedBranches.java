package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds <i>orphans</i>, which are branches whose transaction has ended without them (rule P12). An orphan is either
 * unprepared, or has voted early, in its response to a call.
 *
 * <p>An initiator learns of a branch from the response to its call. If that call times out, the initiator aborts the
 * transaction, but no ABORT message reaches the branch. Without this class, the branch would hold its locks until its
 * deadline. The calls that wait for those locks would time out too and leave further orphans, so a contended row would
 * stay locked.
 *
 * <p>This class is not thread-safe.
 */
final class OrphanedBranches {

    /** Short, because the result is useful only while callers are still waiting for the branch's locks. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedBranches.class);

    private final BranchRegistry branches;
    private final CoordinatorClient coordinators;
    private Set<LiveBranch> openAtLastScan = Set.of();

    OrphanedBranches(BranchRegistry branches, CoordinatorClient coordinators) {
        this.branches = branches;
        this.coordinators = coordinators;
    }

    /**
     * Scans for orphans, and is called periodically. A scan looks up, in one request, the outcomes of only those
     * branches that were already open at the previous scan. Short transactions therefore cause no lookup.
     *
     * @return the branches that can no longer commit, or none if the lookup has failed
     */
    List<LiveBranch> find() {
        Set<LiveBranch> open =
                branches.all().stream().filter(LiveBranch::mayBeOrphaned).collect(Collectors.toSet());
        List<LiveBranch> candidates = open.stream()
                .filter(openAtLastScan::contains)
                .limit(BranchRecovery.MAX_LOOKUP_SIZE)
                .toList();
        openAtLastScan = open;
        if (candidates.isEmpty()) {
            return List.of();
        }
        Set<LookupRequest.Item> aborted = abortedAmong(candidates);
        return candidates.stream()
                .filter(branch -> aborted.contains(branch.lookupItem()))
                .toList();
    }

    private Set<LookupRequest.Item> abortedAmong(List<LiveBranch> candidates) {
        try {
            return coordinators
                    .lookup(candidates.stream().map(LiveBranch::lookupItem).toList(), Deadline.in(LOOKUP_TIMEOUT))
                    .outcomes()
                    .stream()
                    .filter(item -> LookupOutcome.ABORTED.name().equals(item.outcome()))
                    .map(item -> new LookupRequest.Item(item.transaction(), item.branch()))
                    .collect(Collectors.toSet());
        } catch (RuntimeException e) {
            LOG.debug("Failed to look up unprepared branches. They are rolled back at their deadlines.", e);
            return Set.of();
        }
    }
}
