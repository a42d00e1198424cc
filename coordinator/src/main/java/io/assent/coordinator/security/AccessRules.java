package io.assent.coordinator.security;

import static io.assent.coordinator.security.Role.INITIATOR;
import static io.assent.coordinator.security.Role.NODE;
import static io.assent.coordinator.security.Role.OPERATOR;
import static io.assent.coordinator.security.Role.PARTICIPANT;
import static io.assent.coordinator.security.Role.PAUSER;
import static io.assent.coordinator.security.Role.VIEWER;

import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.LraPaths;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.PathContainer;
import org.springframework.web.server.MethodNotAllowedException;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;

/**
 * Defines the roles that may access each route. A caller with all permissions bypasses these rules.
 *
 * <p>A {@code PARTICIPANT} may act only for its own participant IDs. The controllers check that, because it depends on
 * the request body.
 */
public final class AccessRules {

    private static final String GET = "GET";
    private static final String POST = "POST";
    private static final String PUT = "PUT";

    /** Restricts a route to holders of the shared secret. Used for routes that expose or modify the process itself. */
    private static final Role[] SHARED_SECRET_ONLY = {};

    /** The rules for all routes. The first match applies. */
    private static final List<Rule> RULES = List.of(
            rule(POST, ApiPaths.TRANSACTIONS, INITIATOR),
            rule(POST, ApiPaths.TRANSACTION_COMMIT, INITIATOR),
            rule(POST, ApiPaths.TRANSACTION_ABORT, INITIATOR, PARTICIPANT, OPERATOR),
            rule(POST, ApiPaths.LEASES, INITIATOR),
            rule(POST, ApiPaths.LEASES_RELEASE, INITIATOR),
            rule(POST, ApiPaths.BATCH, Role.values()), // Each batch item is checked against its own rule.
            rule(POST, ApiPaths.PAUSES, PAUSER),
            rule("DELETE", ApiPaths.PAUSE, PAUSER),
            rule(POST, ApiPaths.CLUSTER_PAUSE, PAUSER), // A node forwards these two with the reader's credential.
            rule(POST, ApiPaths.CLUSTER_RESUME, PAUSER),
            rule(POST, ApiPaths.OUTCOMES_LOOKUP, PARTICIPANT, OPERATOR, VIEWER),
            rule(POST, ApiPaths.WAITS, PARTICIPANT),
            rule(POST, ApiPaths.ACTIONS, PARTICIPANT),
            rule(POST, ApiPaths.RESUMPTIONS, PARTICIPANT),
            rule(POST, ApiPaths.TRANSACTION_HEURISTICS, PARTICIPANT),
            rule(POST, ApiPaths.TRANSACTION_LATE_COMMITS, PARTICIPANT),
            rule(POST, ApiPaths.ACCEPTOR_VOTES, PARTICIPANT),
            rule(POST, ApiPaths.TRANSACTION_BRANCHES, INITIATOR, PARTICIPANT),
            rule(GET, ApiPaths.TRANSACTION, INITIATOR, OPERATOR, VIEWER),
            rule(GET, ApiPaths.TRANSACTION_EVENTS, INITIATOR, OPERATOR, VIEWER),
            rule(GET, ApiPaths.TRANSACTIONS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.EVENTS, OPERATOR, VIEWER),
            rule(POST, ApiPaths.TRANSACTION_RESOLUTION, OPERATOR),
            rule(GET, ApiPaths.TRANSACTION_RESOLUTION, OPERATOR, VIEWER),
            rule(GET, ApiPaths.SAGAS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.SAGA, OPERATOR, VIEWER),
            rule(POST, ApiPaths.SAGA + "/*", OPERATOR),
            rule(POST, LraPaths.START, INITIATOR, PARTICIPANT), // A participant may only start a nested saga.
            rule(GET, LraPaths.RECOVERY, OPERATOR), // It reveals the URLs of sagas.
            rule(GET, LraPaths.PARTICIPANT_RECOVERY, INITIATOR, PARTICIPANT),
            rule(PUT, LraPaths.PARTICIPANT_RECOVERY, INITIATOR, PARTICIPANT),
            rule(GET, LraPaths.STATUS, INITIATOR, PARTICIPANT),
            rule(PUT, LraPaths.SAGA, INITIATOR, PARTICIPANT),
            rule(PUT, LraPaths.SAGA + "/*", INITIATOR, PARTICIPANT),
            rule(GET, ApiPaths.PARTICIPANTS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.WAITS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.ACTIONS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.RESUMPTIONS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.ACTIVITY, OPERATOR, VIEWER),
            rule(GET, ApiPaths.CALLER, Role.values()),
            rule(GET, ApiPaths.CLUSTER, Role.values()),
            rule("PATCH", ApiPaths.CLUSTER, OPERATOR),
            rule(GET, ApiPaths.CLUSTER_SLOTS, Role.values()),
            rule(GET, ApiPaths.CLUSTER_LAYOUT, OPERATOR, VIEWER),
            rule(GET, ApiPaths.CLUSTER_MEASUREMENTS, OPERATOR, VIEWER),
            rule(GET, ApiPaths.CLUSTER_CONTRADICTIONS, OPERATOR, VIEWER),
            rule(POST, ApiPaths.CLUSTER_CONTRADICTIONS, NODE),
            rule(POST, ApiPaths.CLUSTER_PLAN, OPERATOR),
            rule(POST, ApiPaths.CLUSTER_NODES, NODE), // The nodes send their credential to the URL in the request.
            rule("DELETE", ApiPaths.CLUSTER_NODE, OPERATOR),
            rule(POST, ApiPaths.CLUSTER_NODE_DRAIN, OPERATOR),
            rule("DELETE", ApiPaths.CLUSTER_NODE_DRAIN, OPERATOR),
            publicRoute(ApiPaths.SIGNING_KEYS),
            rule(POST, ApiPaths.GROUP_SNAPSHOT, OPERATOR),
            rule(POST, ApiPaths.GROUP_LEADER, OPERATOR),
            rule(GET, ApiPaths.GROUP_COMMITS, OPERATOR, VIEWER),
            rule(POST, ApiPaths.CLUSTER_MEMBERS, NODE),
            rule(POST, ApiPaths.CLUSTER_VERSION, NODE),
            rule(GET, ApiPaths.CLUSTER_CATALOG, NODE),
            rule(POST, ApiPaths.CLUSTER_CATALOG, NODE),
            rule(POST, ApiPaths.CLUSTER_KEYS, NODE),
            rule(GET, ApiPaths.ACCEPTOR, NODE),
            rule(POST, ApiPaths.ACCEPTOR_RELAYS, NODE),
            rule(POST, ApiPaths.ACCEPTOR_PROMISES, NODE),
            rule(POST, ApiPaths.ACCEPTOR_ACCEPTANCES, NODE),
            rule(POST, ApiPaths.ACCEPTOR_SEALS, NODE),
            rule(POST, ApiPaths.ACCEPTOR_UNLEARNED, NODE),
            rule(POST, ApiPaths.ACCEPTOR_REPORTS, NODE),
            publicRoute("/actuator/health"),
            publicRoute("/actuator/health/liveness"),
            publicRoute("/actuator/health/readiness"),
            rule(GET, "/actuator/health/**", OPERATOR, VIEWER),
            rule(GET, "/actuator/prometheus", OPERATOR, VIEWER),
            rule(GET, "/actuator/metrics/**", OPERATOR, VIEWER),
            rule(GET, "/actuator", OPERATOR, VIEWER),
            rule(null, "/actuator/**", SHARED_SECRET_ONLY), // A heap dump contains every secret.
            rule(null, "/error", SHARED_SECRET_ONLY),
            publicRoute("/"),
            publicRoute("/console/**"),
            publicRoute("/v3/api-docs/**"),
            publicRoute("/v3/api-docs.yaml"),
            publicRoute("/swagger-ui.html"),
            publicRoute("/swagger-ui/**"));

    private static final Set<String> DOT_SEGMENTS = Set.of(".", "..");

    private AccessRules() {}

    /**
     * The access rule for one route.
     *
     * @param method the HTTP method, or {@code null} for any method
     * @param roles the roles of which the caller needs one, or {@code null} if the route is public
     */
    private record Rule(
            @Nullable String method,
            PathPattern path,
            @Nullable Set<Role> roles) {

        boolean matchesMethod(String requestMethod) {
            return method == null
                    || method.equals(requestMethod)
                    || (method.equals(GET) && requestMethod.equals("HEAD"));
        }
    }

    private static Rule rule(@Nullable String method, String path, Role... roles) {
        Set<Role> allowedRoles = EnumSet.noneOf(Role.class);
        allowedRoles.addAll(List.of(roles));
        return new Rule(method, PathPatternParser.defaultInstance.parse(path), allowedRoles);
    }

    private static Rule publicRoute(String path) {
        return new Rule(null, PathPatternParser.defaultInstance.parse(path), null);
    }

    /** Returns whether the route is accessible without credentials. */
    static boolean isPublic(String method, PathContainer path) {
        Rule match = find(method, path);
        return match != null && match.roles() == null;
    }

    /** Returns whether the route is one that LRA applications use, which {@code assent.lra.anonymous} opens. */
    static boolean isOfLraClients(String method, PathContainer path) {
        Rule match = find(method, path);
        return match != null
                && match.path().getPatternString().startsWith(LraPaths.BASE)
                && match.roles() != null
                && match.roles().contains(PARTICIPANT);
    }

    /**
     * Returns the first matching rule, or {@code null} if there is none. A path with a {@code .} or {@code ..} segment
     * matches no rule, because it can resolve to a different route than its prefix suggests.
     */
    private static @Nullable Rule find(String method, PathContainer path) {
        for (Rule rule : RULES) {
            if (rule.matchesMethod(method) && rule.path().matches(path)) {
                return hasDotSegment(path) ? null : rule;
            }
        }
        return null;
    }

    private static boolean hasDotSegment(PathContainer path) {
        return path.elements().stream()
                .anyMatch(element -> element instanceof PathContainer.PathSegment segment
                        && DOT_SEGMENTS.contains(segment.valueToMatch()));
    }

    /**
     * Checks that the caller may access a route.
     *
     * @param path the request path or its template
     * @throws AccessRejectedException if the caller has none of the required roles
     * @throws ResponseStatusException with status 404 or 405 if no rule matches; routes without a rule are closed to
     *     clients
     */
    public static void require(Caller caller, String method, PathContainer path) {
        if (caller.hasAllPermissions()) {
            return;
        }
        Rule match = find(method, path);
        if (match == null) {
            throw noRoute(method, path);
        }
        Set<Role> allowedRoles = match.roles();
        if (allowedRoles != null && allowedRoles.stream().noneMatch(caller.roles()::contains)) {
            throw AccessRejectedException.ofRoles(caller, method + " " + match.path(), allowedRoles);
        }
    }

    private static ResponseStatusException noRoute(String method, PathContainer path) {
        List<HttpMethod> allowedMethods = RULES.stream()
                .filter(rule -> rule.path().matches(path) && !rule.matchesMethod(method))
                .map(rule -> HttpMethod.valueOf(String.valueOf(rule.method())))
                .toList();
        return allowedMethods.isEmpty()
                ? new ResponseStatusException(HttpStatus.NOT_FOUND)
                : new MethodNotAllowedException(method, allowedMethods);
    }
}
