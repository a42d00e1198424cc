package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.BatchId;
import io.assent.coordinator.leader.Log.Listener;
import io.assent.protocol.state.ApplyResult;
import java.util.List;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/** Reports the results of batches, and each gain and loss of leadership, to the {@link Listener} of a group's log. */
final class LogNotifier {

    private final Object lock = new Object();
    private volatile @Nullable Listener listener;

    /** The term in which this replica is the ready leader, or 0. Writes are guarded by {@code lock}. */
    private volatile long leaderTerm;

    /** Sets the listener, and notifies it at once if this replica is already the leader. */
    void listen(Listener newListener) {
        synchronized (lock) {
            listener = newListener;
            if (leaderTerm != 0) {
                newListener.gained(leaderTerm);
            }
        }
    }

    boolean isReadyLeaderIn(long term) {
        return term != 0 && leaderTerm == term;
    }

    void reportGained(long term) {
        synchronized (lock) {
            leaderTerm = term;
            Listener currentListener = listener;
            if (currentListener != null) {
                currentListener.gained(term);
            }
        }
    }

    /**
     * Checks that this replica is still the leader. Ratis may report the loss of leadership before the gain, in which
     * case no further callback would correct it.
     */
    void verify(RaftServer.Division current) {
        DivisionInfo info = current.getInfo();
        long term = leaderTerm;
        boolean stillLeader = info.getLifeCycleState().isRunning() && info.isLeader() && info.getCurrentTerm() == term;
        if (term != 0 && !stillLeader) {
            reportLost(term);
        }
    }

    private void reportLost(long term) {
        synchronized (lock) {
            Listener currentListener = listener;
            if (leaderTerm == term && term != 0) {
                leaderTerm = 0;
                if (currentListener != null) {
                    currentListener.lost();
                }
            }
        }
    }

    /** Reports the loss of leadership, if this replica was the leader. */
    void reportLost() {
        reportLost(leaderTerm);
    }

    void reportApplied(BatchId batch, TermIndex position, List<ApplyResult> results) {
        Listener currentListener = listener;
        if (currentListener != null) {
            currentListener.applied(batch, position.getIndex(), position.getTerm(), results);
        }
    }

    void reportVerdict(BatchId batch, PendingBatch.Verdict verdict) {
        Listener currentListener = listener;
        if (currentListener != null && verdict == PendingBatch.Verdict.REJECTED) {
            currentListener.rejected(batch);
        } else if (currentListener != null) {
            currentListener.unknown(batch);
        }
    }
}
