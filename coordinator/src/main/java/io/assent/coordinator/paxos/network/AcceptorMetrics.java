package io.assent.coordinator.paxos.network;

import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.state.Horizon;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Publishes the metrics of this node's acceptors. */
@Component
final class AcceptorMetrics {

    private final MeterRegistry meters;
    private final Map<List<String>, Counter> requests = new ConcurrentHashMap<>();
    private final Map<Integer, FloorLag> floorLags = new ConcurrentHashMap<>();

    /** The last observation of a group's floor, and the time at which it last advanced or had no need to. */
    private record FloorLag(Horizon floor, long since, long observedAt) {}

    AcceptorMetrics(MeterRegistry meters) {
        this.meters = meters;
    }

    /** Registers the gauge for the number of transactions that an acceptor holds. */
    void registerGauge(int group, AcceptorStore store) {
        Gauge.builder("assent.acceptor.transactions", store, AcceptorStore::transactions)
                .description("Transactions for which this node's acceptor holds votes or promises and has not"
                        + " learned the outcome")
                .tag("group", Integer.toString(group))
                .strongReference(true)
                .register(meters);
    }

    /**
     * Updates the gauge that shows a stalled floor. Must not be called concurrently for one group.
     *
     * @param floor the floor of the group
     * @param due whether the floor should advance, because the acceptor has records above it
     */
    void observeFloor(int group, Horizon floor, boolean due) {
        long now = meters.config().clock().monotonicTime();
        FloorLag before = floorLags.get(group);
        long since = due && before != null && before.floor().equals(floor) ? before.since() : now;
        floorLags.put(group, new FloorLag(floor, since, now));
        if (before == null) {
            TimeGauge.builder("assent.acceptor.floor.lag", () -> floorLagNanos(group), TimeUnit.NANOSECONDS)
                    .description("Time for which the floor has not advanced although this node's acceptor has records"
                            + " above it. It is 0 in an idle group")
                    .tag("group", Integer.toString(group))
                    .strongReference(true)
                    .register(meters);
        }
    }

    /** Forgets the floor of a group, so that its gauge is registered again if the group returns to this node. */
    void forget(int group) {
        floorLags.remove(group);
    }

    private long floorLagNanos(int group) {
        FloorLag lag = floorLags.get(group);
        return lag == null ? 0 : lag.observedAt() - lag.since();
    }

    /** Counts a request by kind and result when it completes, and returns a future with the same result. */
    CompletableFuture<AcceptorReply> count(AcceptorRequest request, CompletableFuture<AcceptorReply> reply) {
        return reply.whenComplete(
                (response, failure) -> requests.computeIfAbsent(List.of(kind(request), result(response)), this::counter)
                        .increment());
    }

    private Counter counter(List<String> kindAndResult) {
        return Counter.builder("assent.acceptor.requests")
                .description("Requests to this node's acceptors, by kind and result")
                .tag("kind", kindAndResult.getFirst())
                .tag("result", kindAndResult.getLast())
                .register(meters);
    }

    private static String kind(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.VoteBundle _ -> "votes";
            case AcceptorRequest.Phase1a ignored -> "promise";
            case AcceptorRequest.Phase2a ignored -> "acceptance";
            case AcceptorRequest.Learned _ -> "learned";
            case AcceptorRequest.Seal _ -> "seal";
            case AcceptorRequest.ListUnlearned _ -> "unlearned";
            case AcceptorRequest.Forget _ -> "forget";
            case AcceptorRequest.TakeRounds _ -> "rounds";
        };
    }

    private static String result(@Nullable AcceptorReply reply) {
        return switch (reply) {
            case null -> "failed";
            case AcceptorReply.Refused _ -> "refused";
            case AcceptorReply.SealRefused _ -> "refused";
            case AcceptorReply.Rejected _ -> "rejected";
            case AcceptorReply.Misaddressed _ -> "misaddressed";
            default -> "done";
        };
    }
}
