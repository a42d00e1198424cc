package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.coordinator.CoordinatorDirectory.ANY_GROUP;

import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.CoordinatorRetry.Limits;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LeaseRequest;
import io.assent.protocol.api.LeasedIds;
import io.assent.protocol.wire.ApiPaths;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;

/** Sends the requests with which {@link IdLeases} leases transaction IDs and releases unused ones. */
record LeaseRequests(RequestRouter router, CoordinatorHttp http) implements IdLeases.Requests {

    @Override
    public List<TransactionId> lease(LeaseRequest request, Deadline until) {
        LeasedIds leased = post(ANY_GROUP, ApiPaths.LEASES, request, until);
        return Objects.requireNonNull(leased.transactions()).stream()
                .map(id -> TransactionId.parse(String.valueOf(id)))
                .toList();
    }

    @Override
    public void release(List<TransactionId> unused, Deadline until) {
        LeasedIds ids = new LeasedIds(
                unused.stream().<@Nullable String>map(TransactionId::toString).toList());
        post(unused.getFirst().group(), ApiPaths.LEASES_RELEASE, ids, until);
    }

    private LeasedIds post(int group, String path, Object body, Deadline until) {
        return router.call(
                group, Limits.until(until), node -> http.send(HttpMethod.POST, node, path, body, LeasedIds.class));
    }
}
