package io.assent.coordinator.saga.api;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.BoundedWait;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.saga.NotLeaderException;
import io.assent.coordinator.saga.SagaLeader;
import io.assent.coordinator.saga.SagaLeaders;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.saga.SagaId;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** Routes a request about sagas to the leader of a group. Any such request is safe to repeat at the next leader. */
@Component
final class SagaRouting {

    /** How long a request may wait for callbacks at the leader. Narayana's client gives up after ten seconds. */
    static final Duration CALLBACK_WAIT = Duration.ofSeconds(5);

    /** How long an LRA request is held during an election, because most clients do not retry. */
    private static final Duration LRA_HOLD = Duration.ofSeconds(9);

    private static final int MAX_HOLDS = 10;

    private static final List<String> LRA_HEADERS = List.of(
            HttpHeaders.LINK,
            LraHeaders.PARTICIPANT_DATA,
            LraHeaders.PARTICIPANT_LINK,
            LraHeaders.API_VERSION,
            LraHeaders.RECEIPTS,
            LraHeaders.REASON);

    private final LeaderRouting routing;
    private final ClusterLayout layout;
    private final SagaLeaders leaders;
    private final long lraHolds;

    SagaRouting(LeaderRouting routing, ClusterLayout layout, SagaLeaders leaders, BoundedWait wait) {
        this.routing = routing;
        this.layout = layout;
        this.leaders = leaders;
        this.lraHolds =
                Math.clamp(LRA_HOLD.toMillis() / Math.max(1, wait.longest().toMillis()), 1, MAX_HOLDS);
    }

    /**
     * Returns whether the cluster has the group that an ID names.
     *
     * @throws RejectedRequestException if this node cannot tell, for example because it is still joining (E2)
     */
    boolean hasGroupOf(SagaId id) {
        boolean current = layout.isCurrent(); // Read first, because the node may join between the two reads.
        boolean known = layout.group(id.group()).isPresent();
        if (!known && !current) {
            throw RejectedRequestException.of(
                    ProblemType.NOT_READY,
                    "This node does not know the saga's group, and its view of the cluster may be outdated. Retry the"
                            + " same request on another node.");
        }
        return known;
    }

    /** Executes an operator's request at the leader of a group. */
    ResponseEntity<?> atLeader(int group, IncomingRequest request, Function<SagaLeader, ResponseEntity<?>> handler) {
        return routing.atLeader(group, request, CALLBACK_WAIT, led -> handle(led, handler));
    }

    /** Executes an LRA request at the leader of a group. */
    ResponseEntity<?> forClient(
            int group, HttpServletRequest request, Function<SagaLeader, ResponseEntity<?>> handler) {
        return hold(group, request, led -> handle(led, handler));
    }

    /** Executes the start of a top-level saga. */
    ResponseEntity<?> forStart(HttpServletRequest request, Function<SagaLeader, ResponseEntity<?>> handler) {
        return hold(routing.homeOf(null), request, led -> handle(led, handler));
    }

    private ResponseEntity<?> hold(int group, HttpServletRequest servletRequest, LeaderRouting.Here here) {
        IncomingRequest request = IncomingRequest.of(servletRequest).withHeaders(servletRequest, LRA_HEADERS);
        LeaderRouting.Here named = led -> here.respond(led).map(response -> namingLeader(led, response));
        for (long remaining = request.forwarded() ? 1 : lraHolds; ; remaining--) {
            try {
                ResponseEntity<?> response = routing.atLeader(group, request, CALLBACK_WAIT, named);
                if (remaining == 1 || !response.getStatusCode().isSameCodeAs(HttpStatus.SERVICE_UNAVAILABLE)) {
                    return response;
                }
            } catch (NoLeaderException e) {
                if (remaining == 1) {
                    throw e;
                }
            }
        }
    }

    /** Adds the header from which the SDK learns the leader, so that its next request need not be forwarded. */
    private ResponseEntity<?> namingLeader(Group group, ResponseEntity<?> response) {
        ResponseEntity.BodyBuilder named =
                ResponseEntity.status(response.getStatusCode()).headers(response.getHeaders());
        routing.leaderUrl(group.number()).ifPresent(url -> named.header(Headers.LEADER, url));
        return named.body(response.getBody());
    }

    private Optional<ResponseEntity<?>> handle(Group group, Function<SagaLeader, ResponseEntity<?>> handler) {
        try {
            return leaders.of(group).map(handler);
        } catch (NotLeaderException e) {
            return Optional.empty();
        }
    }

    /**
     * The results of the groups.
     *
     * @param missing the groups whose leader gave no result
     */
    record Results<T>(List<T> results, List<Integer> missing) {}

    /** Runs a query at the leader of every group, in parallel. A forwarded request queries only the group it names. */
    <T> Results<T> inEveryGroup(HttpServletRequest servletRequest, Class<T> type, Function<SagaLeader, T> query) {
        IncomingRequest request = IncomingRequest.of(servletRequest).inAnyForm();
        if (request.forwarded()) {
            int group = layout.namedGroup(String.valueOf(servletRequest.getHeader(Headers.GROUP)))
                    .id();
            return new Results<>(List.of(query(group, request, type, query)), List.of());
        }
        Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
        for (ClusterLayout.Group group : layout.groups()) {
            if (layout.isInUse(group.id())) {
                pending.put(
                        group.id(),
                        CompletableFuture.supplyAsync(
                                () -> query(group.id(), request.toGroup(group.id()), type, query),
                                Thread::startVirtualThread));
            }
        }
        Results<T> all = new Results<>(new ArrayList<>(), new ArrayList<>());
        pending.forEach((group, result) -> {
            try {
                all.results().add(result.join());
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof NoLeaderException || e.getCause() instanceof RejectedRequestException)) {
                    throw e;
                }
                all.missing().add(group);
            }
        });
        return all;
    }

    private <T> T query(int group, IncomingRequest request, Class<T> type, Function<SagaLeader, T> query) {
        ResponseEntity<?> response = atLeader(group, request, leader -> ResponseEntity.ok(query.apply(leader)));
        Object body = response.getBody();
        if (!response.getStatusCode().isSameCodeAs(HttpStatus.OK) || body == null) {
            throw new NoLeaderException(group, null);
        }
        return body instanceof byte[] json ? JsonMapper.shared().readValue(json, type) : type.cast(body);
    }
}
