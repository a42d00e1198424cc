package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import org.springframework.test.util.ReflectionTestUtils;

/** Lets a test choose the moment of a branch's deadline. */
public final class BranchDeadlines {

    private BranchDeadlines() {}

    /** Moves the deadline of an open branch to now. Recovery then notices it as usual. */
    public static void expire(BranchRegistry branches, TransactionId transaction) {
        LiveBranch branch = branches.find(transaction).orElseThrow();
        ((BranchTimers) ReflectionTestUtils.getField(branch, "timers")).setDeadline(Deadline.in(Duration.ZERO));
    }
}
