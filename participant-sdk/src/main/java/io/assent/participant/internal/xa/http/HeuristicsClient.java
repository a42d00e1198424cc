package io.assent.participant.internal.xa.http;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.xa.branch.ContradictionReporter;
import io.assent.participant.internal.xa.branch.LateCommitReporter;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.TransactionId;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;

/** Sends a participant's reports of contradictions and of late commits. */
public record HeuristicsClient(Supplier<TextRequests> requests)
        implements ContradictionReporter.Sender, LateCommitReporter.Sender {

    /** Success, and the rejections of an ID that this cluster has not issued. An upgrade or a grant can end any other. */
    private static final Set<Integer> FINAL_STATUSES = Set.of(204, 400, 410);

    @Override
    public void send(TransactionId transaction, String participant, HeuristicKind kind) {
        requireFinal(post(Urls.expand(ApiPaths.TRANSACTION_HEURISTICS, transaction) + "?participant=" + participant
                + "&kind=" + kind));
    }

    @Override
    public boolean sendLateCommit(TransactionId transaction, String participant) {
        int status = post(Urls.expand(ApiPaths.TRANSACTION_LATE_COMMITS, transaction) + "?participant=" + participant);
        if (status == HttpStatus.NOT_FOUND.value()) {
            return false;
        }
        requireFinal(status);
        return true;
    }

    private int post(String target) {
        return requests.get()
                .send(new TextRequests.Request(HttpMethod.POST, target, Map.of(), /* essential= */ false))
                .status();
    }

    private static void requireFinal(int status) {
        if (!FINAL_STATUSES.contains(status)) {
            throw new CoordinatorUnavailableException(
                    "A coordinator responded with status " + status
                            + ". It may run release 0.0.10, or the service may lack the role PARTICIPANT.",
                    null);
        }
    }
}
