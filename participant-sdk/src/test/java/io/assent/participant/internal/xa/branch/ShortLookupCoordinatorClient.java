package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.autoconfigure.InitiatorProperties;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A coordinator client that stops retrying a failed outcome lookup after a short time. */
final class ShortLookupCoordinatorClient implements CoordinatorClient {

    private static final Duration LOOKUP_TIMEOUT = Duration.ofMillis(500);

    private final CoordinatorClient client;

    ShortLookupCoordinatorClient(InitiatorProperties properties) {
        this.client = new RestCoordinatorClient(
                properties.coordinators(),
                properties.security().secret(),
                properties.initiator().connectTimeout(),
                properties.initiator().requestTimeout());
    }

    @Override
    public LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until) {
        return client.lookup(branches, Deadline.in(LOOKUP_TIMEOUT));
    }

    @Override
    public List<URI> coordinators() {
        return client.coordinators();
    }

    @Override
    public List<URI> nodes() {
        return client.nodes();
    }

    @Override
    public TransactionId begin(BeginRequest request, Deadline until) {
        return client.begin(request, until);
    }

    @Override
    public BranchView enlist(TransactionId transaction, Member branch, Deadline until) {
        return client.enlist(transaction, branch, until);
    }

    @Override
    public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
        return client.commit(transaction, branches, until);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, Deadline until) {
        return client.abort(transaction, message, until);
    }

    @Override
    public TransactionView get(TransactionId transaction, Deadline until) {
        return client.get(transaction, until);
    }

    @Override
    public ClusterView cluster(Deadline until) {
        return client.cluster(until);
    }
}
