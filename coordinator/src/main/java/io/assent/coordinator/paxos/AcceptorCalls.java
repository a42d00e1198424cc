package io.assent.coordinator.paxos;

import io.assent.coordinator.leader.LeaderAccess;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.paxoscommit.AcceptorCall;
import io.assent.protocol.paxoscommit.AcceptorReply;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of Paxos Commit roles to acceptors and retries them for as long as the role needs them.
 *
 * <p>Each call has at most one attempt in flight. If there is no reply, or the role still needs the call after the
 * reply, it is retried with exponential backoff. Confined to the group's event loop.
 */
final class AcceptorCalls {

    /** How long the leader waits for a vote to reach an acceptor directly before relaying it. */
    private static final long PATIENCE_MILLIS = 100;

    private static final long SHORTEST_PAUSE_MILLIS = 50;
    private static final long LONGEST_PAUSE_MILLIS = 2_000;

    private final LeaderAccess leader;
    private final AcceptorRegistry registry;
    private final Answered answered;

    /** The retry count of each outstanding call. */
    private final Map<Asked, Integer> repeated = new HashMap<>();

    private final PriorityQueue<Due> due = new PriorityQueue<>(Comparator.comparingLong(Due::at));

    private record Asked(TransactionId by, AcceptorCall call) {}

    private record Due(long at, Asked asked) {}

    /** Passes an acceptor's reply to the transaction's role. */
    interface Answered {
        void answered(TransactionId id, AcceptorCall call, AcceptorReply reply);
    }

    AcceptorCalls(LeaderAccess leader, AcceptorRegistry registry, Answered answered) {
        this.leader = leader;
        this.registry = registry;
        this.answered = answered;
    }

    /** Starts the calls that a step requests, skipping any that are already outstanding. */
    void ask(TransactionId id, List<ReplicaRequest> fresh) {
        for (ReplicaRequest one : fresh) {
            if (one instanceof AcceptorCall call && repeated.putIfAbsent(new Asked(id, call), 0) == null) {
                if (call.patient()) {
                    due.add(new Due(leader.now() + PATIENCE_MILLIS, new Asked(id, call)));
                } else {
                    send(new Asked(id, call));
                }
            }
        }
    }

    private void send(Asked asked) {
        AcceptorList acceptors = registry.of(asked.by());
        int index = acceptors == null ? -1 : acceptors.indexOf(asked.call().to());
        if (acceptors == null || index < 0) {
            repeated.remove(asked);
        } else {
            registry.ask(acceptors.acceptors().get(index), asked.call().request(), reply -> heard(asked, reply));
        }
    }

    private void heard(Asked asked, @Nullable AcceptorReply reply) {
        if (reply != null) {
            answered.answered(asked.by(), asked.call(), reply);
        }
        if (isAsked(asked)) {
            int before = repeated.merge(asked, 1, Integer::sum) - 1;
            long pause = Math.min(LONGEST_PAUSE_MILLIS, SHORTEST_PAUSE_MILLIS << Math.min(before, 10));
            due.add(new Due(leader.now() + pause, asked));
        }
    }

    /** Returns whether the role still needs the call, and stops tracking the call if it does not. */
    private boolean isAsked(Asked asked) {
        CoordinatorRole role = leader.role(asked.by());
        boolean still = role != null && role.asked().contains(asked.call());
        if (!still) {
            repeated.remove(asked);
        }
        return still;
    }

    /** Sends the calls that are due and returns the time at which the next one is due. */
    long work(long now) {
        while (!due.isEmpty() && due.peek().at() <= now) {
            Asked next = due.remove().asked();
            if (isAsked(next)) {
                send(next);
            }
        }
        return due.isEmpty() ? Long.MAX_VALUE : due.peek().at();
    }
}
