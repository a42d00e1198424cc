package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.coordinator.CoordinatorDirectory.SAGAS;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.participant.internal.http.coordinator.CoordinatorRetry.Limits;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.wire.ApiPaths;
import java.net.URI;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a request to the cluster through {@link CoordinatorRetry}, and learns the leaders, nodes and settings from the
 * responses, so that the next request goes straight to the leader of its group. This class is thread-safe.
 */
final class RequestRouter {

    private static final Logger LOG = LoggerFactory.getLogger(RequestRouter.class);

    private final CoordinatorDirectory coordinators;
    private final CoordinatorHttp http;
    private final Runnable onUnreachable;
    private volatile boolean acceptsVotes = true;

    /**
     * Creates a router.
     *
     * @param onUnreachable runs whenever a request, other than a saga's, fails to connect to a node
     */
    RequestRouter(CoordinatorDirectory coordinators, CoordinatorHttp http, Runnable onUnreachable) {
        this.coordinators = coordinators;
        this.http = http;
        this.onUnreachable = onUnreachable;
    }

    /**
     * Tries the request at one node after another, and returns the body of the first response.
     *
     * @param group the group whose leader is tried first, or one of the constants in {@link CoordinatorDirectory}
     * @param request sends the request to one node. It must be safe to retry
     * @throws NoResponseException if no node responded within the limits
     */
    <T> T call(int group, Limits limits, Function<URI, Response<T>> request) {
        return CoordinatorRetry.call(coordinators, group, limits, node -> {
            try {
                Response<T> response = request.apply(node);
                response.leader().ifPresent(leader -> recordLeader(group, node, leader));
                return response.body();
            } catch (NoResponseException e) {
                if (e.isUnreachable()) {
                    onUnreachable.run();
                }
                throw e;
            }
        });
    }

    /**
     * Like {@link #call}, but throws {@link CoordinatorUnavailableException}, which is meant for the application, if no
     * node responds.
     *
     * @param operation completes the message "No coordinator could ..."
     */
    <T> T callOrThrowUnavailable(String operation, int group, Limits limits, Function<URI, Response<T>> request) {
        try {
            return call(group, limits, request);
        } catch (NoResponseException e) {
            String all = coordinators.known().stream().map(URI::toString).collect(Collectors.joining(", "));
            throw unavailable("No coordinator could " + operation + " in time (tried " + all + ")", e);
        }
    }

    /**
     * Like {@link #callOrThrowUnavailable}, for a saga. It neither runs {@code onUnreachable}, nor reads the list of
     * nodes if a response names an unknown leader.
     */
    <T> T callForSaga(Limits limits, Function<URI, Response<T>> request) {
        try {
            return CoordinatorRetry.call(coordinators, SAGAS, limits, node -> {
                Response<T> response = request.apply(node);
                response.leader().ifPresent(leader -> coordinators.recordLeader(SAGAS, leader));
                return response.body();
            });
        } catch (NoResponseException e) {
            throw unavailable("No coordinator of " + coordinators.configured() + " responded in time", e);
        }
    }

    /** Returns the exception for the application, with the remedy for the last error. */
    private static CoordinatorUnavailableException unavailable(String failure, NoResponseException last) {
        String remedy = last.isUnreachable()
                ? "Start the coordinators (for development, with \"assent dev\"), or correct assent.coordinators"
                : "Check the cluster with \"assent status\", and retry later";
        return new CoordinatorUnavailableException(
                failure + ". " + remedy + ". Last error: " + last.getMessage(), last);
    }

    /** Records the leader that a response names. An unknown node is accepted only if the cluster lists it. */
    private void recordLeader(int group, URI responder, URI leader) {
        if (leader.equals(responder)) {
            coordinators.confirmLeader(group, leader);
            return;
        }
        boolean known = coordinators.recordLeader(group, leader);
        if (!known && coordinators.tryBeginRefresh()) {
            try {
                readCluster(responder);
                coordinators.recordLeader(group, leader);
            } catch (NoResponseException | CoordinatorRefusedException e) {
                LOG.debug("Failed to read the list of nodes from {}", responder, e);
            }
        }
    }

    /** Reads the cluster status from one node, and updates the known nodes. */
    Response<ClusterView> readCluster(URI coordinator) {
        Response<ClusterView> response = http.get(coordinator, ApiPaths.CLUSTER, ClusterView.class);
        coordinators.updateDiscovered(response.body().nodes());
        onClusterView(response.body());
        return response;
    }

    /** Selects the leader for new transactions, and notes the cluster's settings. */
    void onClusterView(ClusterView cluster) {
        coordinators.selectRandomLeader(cluster);
        acceptsVotes = !"ignore".equals(cluster.handedOverVotes());
    }

    /** Returns whether the coordinators accept votes inside a commit request, as last reported. Initially true. */
    boolean acceptsVotes() {
        return acceptsVotes;
    }
}
