package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.ParticipantBranch;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The deadlines of one branch, and the schedule on which it looks up its outcome while it is in doubt. This class
 * starts no thread, because {@link BranchRecovery} polls it.
 *
 * <p>Changing a deadline needs the branch's lock. Any thread may read the deadlines and use the schedule.
 */
final class BranchTimers {

    /** Twice as long as a coordinator waits for all members to pre-commit. */
    private static final Duration PRE_COMMIT_TIMEOUT = Duration.ofSeconds(10);

    private final Duration initialDelay;
    private final Duration maxDelay;

    // The next three fields are the schedule of the lookups, and are guarded by this object's monitor.
    private long inDoubtSince;
    private Duration delay;

    /** Null until the branch is in doubt. */
    private @Nullable Deadline nextLookup;

    /**
     * The transaction's deadline, as given by the latest request for work in the branch. Until there is such a request,
     * the longest timeout is assumed.
     */
    private volatile Deadline deadline = Deadline.in(Duration.ofHours(24));

    /**
     * Under three-phase commit, the time after which no coordinator can still be waiting for other members to
     * pre-commit, so that this branch may commit on its own.
     */
    private volatile @Nullable Deadline preCommitDeadline;

    /** Creates timers whose lookups back off from the initial delay to the maximum. */
    BranchTimers(Duration initialDelay, Duration maxDelay) {
        this.initialDelay = initialDelay;
        this.maxDelay = maxDelay;
        this.delay = initialDelay;
    }

    Deadline deadline() {
        return deadline;
    }

    void setDeadline(Deadline deadline) {
        this.deadline = deadline;
    }

    /** Starts the timers that belong to the branch's new state. */
    void stateChanged(ParticipantBranch before, ParticipantBranch now) {
        if (now.isInDoubt() && !before.isInDoubt()) {
            startLookups();
        }
        if (preCommitDeadline == null && now.condition() instanceof BranchCondition.PreCommitted) {
            preCommitDeadline = Deadline.in(PRE_COMMIT_TIMEOUT);
        }
    }

    /** Returns the event that the passage of time has caused, if there is one. */
    Optional<BranchEvent> dueEvent(ParticipantBranch now) {
        if (isAffectedByDeadline(now) && !now.overdue() && deadline.isOver()) {
            return Optional.of(new BranchEvent.DeadlinePassed());
        }
        return isPreCommitTimeoutDue(now) ? Optional.of(new BranchEvent.PreCommitTimedOut()) : Optional.empty();
    }

    /**
     * Returns whether the deadline matters to the branch. The deadline rolls back unprepared work. Under three-phase
     * commit, it also lets a prepared branch ask its peers for the outcome.
     */
    private static boolean isAffectedByDeadline(ParticipantBranch branch) {
        return branch.work() != null && (branch.transaction().protocol().preCommits() || !branch.isInDoubt());
    }

    private boolean isPreCommitTimeoutDue(ParticipantBranch branch) {
        Deadline until = preCommitDeadline;
        return until != null
                && until.isOver()
                && branch.condition() instanceof BranchCondition.PreCommitted preCommitted
                && !preCommitted.preCommitTimedOut();
    }

    /** Starts the schedule when the branch becomes prepared. */
    private synchronized void startLookups() {
        inDoubtSince = System.nanoTime();
        nextLookup = Deadline.in(initialDelay);
    }

    /** Makes a lookup due immediately, for a prepared branch that this process has just discovered. */
    synchronized void makeLookupDue() {
        nextLookup = Deadline.in(Duration.ZERO);
    }

    /** Returns how long the branch has been prepared, as far as this process knows. */
    synchronized Duration timeInDoubt() {
        return nextLookup == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - inDoubtSince);
    }

    /** Returns whether a lookup is due, and if so schedules the next one, with a delay that doubles each time. */
    synchronized boolean takeDueLookup() {
        if (nextLookup == null || !nextLookup.isOver()) {
            return false;
        }
        long jitterMillis = ThreadLocalRandom.current().nextLong(delay.toMillis() / 4 + 1);
        nextLookup = Deadline.in(delay.plusMillis(jitterMillis));
        Duration doubled = delay.multipliedBy(2);
        delay = doubled.compareTo(maxDelay) < 0 ? doubled : maxDelay;
        return true;
    }
}
