package io.assent.participant.internal.xa.engine;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.xa.branch.ContradictionReporter;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.participant.internal.xa.branch.LateCommitReporter;
import io.assent.participant.internal.xa.branch.PeerInquirer;
import java.time.Duration;

/**
 * The clients and settings that all {@linkplain ParticipantEngine engines} of a process share. The host owns the
 * clients, and closes them after the engines.
 *
 * @param peers queries other members when no coordinator reports the outcome
 * @param directVotes sends votes to the acceptors of Paxos Commit
 * @param contradictions reports the branches that have met two outcomes
 * @param lateCommits reports the commits that may have followed a resolution
 */
public record EngineEnvironment(
        CoordinatorClient coordinators,
        PeerInquirer peers,
        DirectVotes directVotes,
        ContradictionReporter.Sender contradictions,
        LateCommitReporter.Sender lateCommits,
        Timing timing) {

    /**
     * The intervals of recovery, and the timeout of a shutdown.
     *
     * @param initialLookupDelay the delay before a prepared branch first looks up its outcome
     * @param maxLookupDelay the maximum delay between lookups
     * @param scanInterval the delay between scans for prepared branches
     * @param drainTimeout how long each step of a shutdown waits for branches to be decided
     */
    public record Timing(
            Duration initialLookupDelay, Duration maxLookupDelay, Duration scanInterval, Duration drainTimeout) {}
}
