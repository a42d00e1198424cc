package io.assent.coordinator.search;

import io.assent.coordinator.activity.ActivityRecorder;
import io.assent.coordinator.activity.RecentOutcomes;
import io.assent.coordinator.rest.ExpiredLookups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.ParticipantsView;
import io.assent.protocol.api.ParticipantsView.Endpoint;
import io.assent.protocol.api.ParticipantsView.Owed;
import io.assent.protocol.api.ParticipantsView.Problem;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves {@code GET /v1/participants}, which combines all nodes' observations of the services. */
@RestController
final class ParticipantsController {

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);
    private static final Comparator<Endpoint> WORST_FIRST =
            Comparator.comparing(endpoint -> EndpointState.named(endpoint.state()));
    private static final Comparator<Owed> OLDEST_FIRST =
            Comparator.comparing(Owed::since, Comparator.nullsFirst(Comparator.naturalOrder()));

    private static final String EARLIER_RELEASE =
            "The node runs an earlier release, which does not report the aborts and the locks of services.";

    private final OtherNodes others;
    private final LocalParticipantIndex localIndex;
    private final ActivityRecorder activity;
    private final ExpiredLookups expiredLookups;

    /** The observations of one node. A node of an earlier release sends and reads only the endpoints. */
    record NodeObservations(
            List<Endpoint> participants,
            @Nullable RecentOutcomes outcomes,
            @Nullable List<ExpiredLookups.Lookups> expired) {}

    ParticipantsController(
            OtherNodes others,
            LocalParticipantIndex localIndex,
            ActivityRecorder activity,
            ExpiredLookups expiredLookups) {
        this.others = others;
        this.localIndex = localIndex;
        this.activity = activity;
        this.expiredLookups = expiredLookups;
    }

    @GetMapping(ApiPaths.PARTICIPANTS)
    ParticipantsView participants(HttpServletRequest request) {
        NodeObservations own = observe();
        var responses = others.query(IncomingRequest.of(request), NodeObservations.class, NODE_TIMEOUT);
        List<MissingNodeView> missing = new ArrayList<>(responses.missing());
        responses.byNode().forEach((node, observations) -> {
            if (observations.outcomes() == null) {
                missing.add(new MissingNodeView(node, EARLIER_RELEASE));
            }
        });
        return combine(responses.after(own), missing);
    }

    /** Returns this node's observations to the node that combines them. */
    @Hidden
    @GetMapping(path = ApiPaths.PARTICIPANTS, headers = Headers.FORWARDED)
    NodeObservations observe() {
        return new NodeObservations(
                localIndex.list(), activity.lastMinute(System.currentTimeMillis()), expiredLookups.list());
    }

    static ParticipantsView combine(List<NodeObservations> nodes, List<MissingNodeView> missing) {
        List<Endpoint> endpoints = merge(
                nodes.stream().flatMap(node -> node.participants().stream()).toList());
        RecentOutcomes outcomes = nodes.stream()
                .flatMap(node -> Stream.ofNullable(node.outcomes()))
                .reduce(RecentOutcomes.NONE, RecentOutcomes::plus);
        List<ExpiredLookups.Lookups> expired = nodes.stream()
                .flatMap(node -> Stream.ofNullable(node.expired()))
                .flatMap(List::stream)
                .toList();
        List<Problem> problems = new ServiceProblems(endpoints, outcomes, expired).find();
        return new ParticipantsView(
                endpoints.stream()
                        .map(endpoint -> withoutOutdatedState(endpoint, problems))
                        .sorted(WORST_FIRST)
                        .toList(),
                missing,
                problems);
    }

    /** A service that died before it could enlist receives no requests, so the last one remains a success. */
    private static Endpoint withoutOutdatedState(Endpoint endpoint, List<Problem> problems) {
        boolean causesAborts = problems.stream()
                .anyMatch(problem -> problem.code().equals(ServiceProblems.CAUSES_ABORTS)
                        && endpoint.participants().contains(problem.service()));
        return causesAborts && EndpointState.named(endpoint.state()) == EndpointState.UP
                ? new Endpoint(
                        endpoint.endpoint(),
                        endpoint.participants(),
                        EndpointState.UNKNOWN.name(),
                        endpoint.waiting(),
                        endpoint.lastError(),
                        endpoint.breaker(),
                        endpoint.node(),
                        endpoint.oldest())
                : endpoint;
    }

    /** Merges the nodes' views into one entry per URL, ordered by URL. */
    private static List<Endpoint> merge(List<Endpoint> seen) {
        return seen.stream()
                .collect(Collectors.groupingBy(Endpoint::endpoint, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(ParticipantsController::mergeViews)
                .toList();
    }

    private static Endpoint mergeViews(List<Endpoint> views) {
        Endpoint worst = views.stream().min(WORST_FIRST).orElseThrow();
        return new Endpoint(
                worst.endpoint(),
                views.stream()
                        .flatMap(view -> view.participants().stream())
                        .distinct()
                        .sorted()
                        .toList(),
                worst.state(),
                views.stream().mapToInt(Endpoint::waiting).sum(),
                worst.lastError(),
                worst.breaker(),
                worst.node(),
                views.stream()
                        .flatMap(view -> Stream.ofNullable(view.oldest()))
                        .min(OLDEST_FIRST)
                        .orElse(null));
    }
}
