package io.assent.participant.internal.xa.http;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.xa.branch.ContradictionReporter;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.TransactionId;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.springframework.http.HttpMethod;

/** Sends a participant's reports to {@code POST /v1/transactions/{id}/heuristics}. */
public record HeuristicsClient(Supplier<TextRequests> requests) implements ContradictionReporter.Sender {

    /** Success, and the rejections of an ID that this cluster has not issued. An upgrade or a grant can end any other. */
    private static final Set<Integer> FINAL_STATUSES = Set.of(204, 400, 410);

    @Override
    public void send(TransactionId transaction, String participant, HeuristicKind kind) {
        String target = Urls.expand(ApiPaths.TRANSACTION_HEURISTICS, transaction) + "?participant=" + participant
                + "&kind=" + kind;
        TextRequests.Reply reply = requests.get()
                .send(new TextRequests.Request(HttpMethod.POST, target, Map.of(), /* essential= */ false));
        if (!FINAL_STATUSES.contains(reply.status())) {
            throw new CoordinatorUnavailableException(
                    "A coordinator responded with status " + reply.status()
                            + ". It may run release 0.0.10, or the service may lack the role PARTICIPANT.",
                    null);
        }
    }
}
