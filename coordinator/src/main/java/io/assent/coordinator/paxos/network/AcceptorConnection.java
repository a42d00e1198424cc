package io.assent.coordinator.paxos.network;

import io.assent.coordinator.paxos.network.AcceptorJson.Calls;
import io.assent.coordinator.paxos.network.AcceptorJson.Replies;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.wire.ApiPaths;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Sends batched requests to one remote acceptor, or vote reports from the local acceptor to a remote leader. Does not
 * retry.
 */
final class AcceptorConnection {

    private final int group;
    private final AcceptorList.Entry target;
    private final NodeClient client;
    private final BatchQueue<String, Call> queue =
            new BatchQueue<>(this::send, call -> call.reply().isDone());

    private record Call(AcceptorRequest request, JsonNode json, CompletableFuture<AcceptorReply> reply) {}

    /**
     * Creates a connection.
     *
     * @param target the remote acceptor and its node's URL; for reports, the local acceptor and the leader's URL
     */
    AcceptorConnection(int group, AcceptorList.Entry target, NodeClient client) {
        this.group = group;
        this.target = target;
        this.client = client;
    }

    /** Sends a request. A caller that stops waiting should complete the future, which discards an unsent request. */
    CompletableFuture<AcceptorReply> submit(AcceptorRequest request) {
        try {
            return offer(AcceptorJson.path(request), request);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Reports votes that the local acceptor has accepted. No reply is expected. */
    void report(AcceptorRequest.VoteBundle votes) {
        var _ = offer(ApiPaths.ACCEPTOR_REPORTS, votes);
    }

    private CompletableFuture<AcceptorReply> offer(String path, AcceptorRequest request) {
        Call call = new Call(request, AcceptorJson.write(request), new CompletableFuture<>());
        if (!queue.offer(path, call, AcceptorJson.LENIENT.writeValueAsBytes(call.json()).length + 1)) {
            call.reply()
                    .completeExceptionally(
                            new RejectedExecutionException("Too many requests are queued for acceptor " + target.id()));
        }
        return call.reply();
    }

    private CompletionStage<?> send(String path, List<Call> calls) {
        Calls body = new Calls(
                target.id().replica(),
                target.id().incarnationText(),
                group,
                calls.stream().map(Call::json).toList());
        return client.post(target.url(), path, AcceptorJson.LENIENT.writeValueAsBytes(body))
                .thenAccept(response -> {
                    if (!path.equals(ApiPaths.ACCEPTOR_REPORTS)) {
                        completeCalls(calls, response);
                    }
                })
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        calls.forEach(call -> call.reply().completeExceptionally(failure));
                    }
                });
    }

    private static void completeCalls(List<Call> calls, byte[] body) {
        List<JsonNode> replies =
                AcceptorJson.LENIENT.readValue(body, Replies.class).replies();
        if (replies == null || replies.size() != calls.size()) {
            throw new IllegalArgumentException("The response does not contain one reply per request");
        }
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            try {
                call.reply().complete(AcceptorJson.readReply(call.request(), replies.get(i)));
            } catch (IllegalArgumentException | JacksonException e) {
                call.reply().completeExceptionally(e);
            }
        }
    }
}
