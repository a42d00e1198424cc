package io.assent.coordinator.paxos;

import io.assent.coordinator.leader.Backoff;
import io.assent.coordinator.leader.LeaderAccess;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.paxoscommit.AcceptorCall;
import io.assent.protocol.paxoscommit.AcceptorReply;
import java.time.Duration;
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
    private static final long RELAY_DELAY_MILLIS = 100;

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(2));

    private final LeaderAccess leader;
    private final AcceptorRegistry registry;
    private final ReplyHandler replyHandler;

    /** The retry count of each outstanding call. */
    private final Map<PendingCall, Integer> retryCounts = new HashMap<>();

    private final PriorityQueue<ScheduledCall> scheduled =
            new PriorityQueue<>(Comparator.comparingLong(ScheduledCall::at));

    private record PendingCall(TransactionId transaction, AcceptorCall call) {}

    private record ScheduledCall(long at, PendingCall pendingCall) {}

    /** Passes an acceptor's reply to the transaction's role. */
    interface ReplyHandler {
        void onReply(TransactionId id, AcceptorCall call, AcceptorReply reply);
    }

    AcceptorCalls(LeaderAccess leader, AcceptorRegistry registry, ReplyHandler replyHandler) {
        this.leader = leader;
        this.registry = registry;
        this.replyHandler = replyHandler;
    }

    /** Starts the calls that a step requests, skipping any that are already outstanding. */
    void start(TransactionId id, List<ReplicaRequest> requests) {
        for (ReplicaRequest request : requests) {
            if (request instanceof AcceptorCall call && retryCounts.putIfAbsent(new PendingCall(id, call), 0) == null) {
                if (call.delayed()) {
                    scheduled.add(new ScheduledCall(leader.now() + RELAY_DELAY_MILLIS, new PendingCall(id, call)));
                } else {
                    send(new PendingCall(id, call));
                }
            }
        }
    }

    private void send(PendingCall pendingCall) {
        AcceptorList acceptors = registry.of(pendingCall.transaction());
        int index =
                acceptors == null ? -1 : acceptors.indexOf(pendingCall.call().to());
        if (acceptors == null || index < 0) {
            retryCounts.remove(pendingCall);
        } else {
            registry.send(
                    acceptors.acceptors().get(index),
                    pendingCall.call().request(),
                    reply -> handleReply(pendingCall, reply));
        }
    }

    private void handleReply(PendingCall pendingCall, @Nullable AcceptorReply reply) {
        if (reply != null) {
            replyHandler.onReply(pendingCall.transaction(), pendingCall.call(), reply);
        }
        if (isStillNeeded(pendingCall)) {
            long backoff = BACKOFF.delayMillis(retryCounts.merge(pendingCall, 1, Integer::sum));
            scheduled.add(new ScheduledCall(leader.now() + backoff, pendingCall));
        }
    }

    /** Returns whether the role still needs the call, and stops tracking the call if it does not. */
    private boolean isStillNeeded(PendingCall pendingCall) {
        CoordinatorRole role = leader.role(pendingCall.transaction());
        boolean needed = role != null && role.pendingRequests().contains(pendingCall.call());
        if (!needed) {
            retryCounts.remove(pendingCall);
        }
        return needed;
    }

    /** Sends the calls that are due and returns the time at which the next one is due. */
    long sendDue(long now) {
        while (!scheduled.isEmpty() && scheduled.peek().at() <= now) {
            PendingCall next = scheduled.remove().pendingCall();
            if (isStillNeeded(next)) {
                send(next);
            }
        }
        return scheduled.isEmpty() ? Long.MAX_VALUE : scheduled.peek().at();
    }
}
