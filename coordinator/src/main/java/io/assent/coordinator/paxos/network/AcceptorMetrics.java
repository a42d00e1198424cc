package io.assent.coordinator.paxos.network;

import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Publishes the metrics of this node's acceptors. */
@Component
final class AcceptorMetrics {

    private final MeterRegistry meters;
    private final Map<List<String>, Counter> requests = new ConcurrentHashMap<>();

    AcceptorMetrics(MeterRegistry meters) {
        this.meters = meters;
    }

    /** Registers the gauge for the number of transactions that an acceptor holds. */
    void registerGauge(int group, AcceptorStore store) {
        Gauge.builder("assent.acceptor.transactions", store, AcceptorStore::transactions)
                .description("Transactions for which this node's acceptor holds votes or promises")
                .tag("group", Integer.toString(group))
                .strongReference(true)
                .register(meters);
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
            case AcceptorRequest.VoteBundle ignored -> "votes";
            case AcceptorRequest.Phase1a ignored -> "promise";
            case AcceptorRequest.Phase2a ignored -> "acceptance";
            case AcceptorRequest.Learned ignored -> "learned";
            case AcceptorRequest.Seal ignored -> "seal";
            case AcceptorRequest.ListUnlearned ignored -> "unlearned";
            case AcceptorRequest.Forget ignored -> "forget";
            case AcceptorRequest.TakeRounds ignored -> "rounds";
        };
    }

    private static String result(@Nullable AcceptorReply reply) {
        return switch (reply) {
            case null -> "failed";
            case AcceptorReply.Refused ignored -> "refused";
            case AcceptorReply.SealRefused ignored -> "refused";
            case AcceptorReply.Rejected ignored -> "rejected";
            case AcceptorReply.Misaddressed ignored -> "misaddressed";
            default -> "done";
        };
    }
}
