package io.assent.coordinator.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Suspends the election timeouts of a running group, so that a stalled thread cannot change its leader or term.
 *
 * <p>Long timeouts in the configuration would also delay the heartbeats and every election that a test needs. Ratis
 * has no API to change them later, so this class uses reflection. It holds a replica's monitor while it does so,
 * because Ratis checks both timeouts under that monitor.
 */
final class LeaderPin {

    private static final TimeDuration LEADER_TIMEOUT =
            TimeDuration.valueOf(LogCluster.MAX_WAIT.toSeconds(), TimeUnit.SECONDS);

    private final int node;
    private final List<Runnable> undoSteps = new ArrayList<>();

    private LeaderPin(int node) {
        this.node = node;
    }

    /** Pins the leader on the given node. Returns empty, and changes nothing, while an election is in progress. */
    static Optional<LeaderPin> tryPin(int node, GroupLog leader, List<GroupLog> followers) {
        LeaderPin pin = new LeaderPin(node);
        var leadership = leader.leadership();
        boolean pinned = leadership.ready();
        for (GroupLog follower : followers) {
            pinned = pinned && pin.preventElection(follower.division(), leadership.term());
        }
        if (pinned && pin.preventStepDown(leader.division(), leadership.term())) {
            return Optional.of(pin);
        }
        pin.release();
        return Optional.empty();
    }

    /** Returns the number of the leader's node. */
    int node() {
        return node;
    }

    /** Restores the configured timeouts. */
    void release() {
        undoSteps.forEach(Runnable::run);
        undoSteps.clear();
    }

    /** Counts a request from the leader as in progress, during which a follower does not time out. */
    private boolean preventElection(RaftServer.Division follower, long term) {
        synchronized (follower) {
            Object role = Objects.requireNonNull(ReflectionTestUtils.invokeMethod(follower, "getRole"));
            Optional<?> state = ReflectionTestUtils.invokeMethod(role, "getFollowerState");
            if (state.isEmpty() || follower.getInfo().getCurrentTerm() != term) {
                return false;
            }
            Object timer = state.get();
            AtomicInteger requests = (AtomicInteger) ReflectionTestUtils.getField(timer, "outstandingOp");
            requests.incrementAndGet();
            undoSteps.add(requests::decrementAndGet);
            return true;
        }
    }

    /** Extends the time for which a leader keeps its role without responses from a majority. */
    private boolean preventStepDown(RaftServer.Division leader, long term) {
        synchronized (leader) {
            if (!leader.getInfo().isLeader() || leader.getInfo().getCurrentTerm() != term) {
                return false;
            }
            DivisionProperties timeouts = leader.properties();
            TimeDuration configured = timeouts.maxRpcTimeout();
            ReflectionTestUtils.setField(timeouts, "rpcTimeoutMax", LEADER_TIMEOUT);
            undoSteps.add(() -> ReflectionTestUtils.setField(timeouts, "rpcTimeoutMax", configured));
            return true;
        }
    }
}
