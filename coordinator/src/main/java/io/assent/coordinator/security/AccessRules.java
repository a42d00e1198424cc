package io.assent.coordinator.security;

import static io.assent.coordinator.security.Role.INITIATOR;
import static io.assent.coordinator.security.Role.NODE;
import static io.assent.coordinator.security.Role.OPERATOR;
import static io.assent.coordinator.security.Role.PARTICIPANT;
import static io.assent.coordinator.security.Role.VIEWER;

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
    private static final String ACCEPTOR = "/v1/acceptor";
    private static final String LRA = LraProperties.PATH;

    /** Restricts a route to holders of the shared secret. Used for routes that expose or modify the process itself. */
    private static final Role[] SHARED_SECRET_ONLY = {};

    /** The rules for all routes. The first match applies. */
    private static final List<Rule> RULES = List.of(
            rule(POST, "/v1/transactions", INITIATOR),
            rule(POST, "/v1/transactions/{id}/commit", INITIATOR),
            rule(POST, "/v1/transactions/{id}/abort", INITIATOR),
            rule(POST, "/v1/leases", INITIATOR),
            rule(POST, "/v1/leases/release", INITIATOR),
            rule(POST, "/v1/batch", Role.values()), // Each batch item is checked against its own rule.
            rule(POST, "/v1/outcomes/lookup", PARTICIPANT),
            rule(POST, "/v1/waits", PARTICIPANT),
            rule(POST, "/v1/actions", PARTICIPANT),
            rule(POST, "/v1/acceptor/votes", PARTICIPANT),
            rule(POST, "/v1/transactions/{id}/branches", INITIATOR, PARTICIPANT),
            rule(GET, "/v1/transactions/{id}", INITIATOR, OPERATOR, VIEWER),
            rule(GET, "/v1/transactions/{id}/events", INITIATOR, OPERATOR, VIEWER),
            rule(GET, "/v1/transactions", OPERATOR, VIEWER),
            rule(GET, "/v1/events", OPERATOR, VIEWER),
            rule(POST, "/v1/transactions/{id}/resolution", OPERATOR),
            rule(GET, "/v1/sagas", OPERATOR, VIEWER),
            rule(GET, "/v1/sagas/{id}", OPERATOR, VIEWER),
            rule(POST, "/v1/sagas/{id}/*", OPERATOR),
            rule(POST, LRA + "/start", INITIATOR, PARTICIPANT), // A participant may only start a nested saga.
            rule(GET, LRA + "/recovery", OPERATOR), // It reveals the URLs of sagas.
            rule(GET, LRA + "/recovery/{id}/{participant}", INITIATOR, PARTICIPANT),
            rule(PUT, LRA + "/recovery/{id}/{participant}", INITIATOR, PARTICIPANT),
            rule(GET, LRA + "/{id}/status", INITIATOR, PARTICIPANT),
            rule(PUT, LRA + "/{id}", INITIATOR, PARTICIPANT),
            rule(PUT, LRA + "/{id}/*", INITIATOR, PARTICIPANT),
            rule(GET, "/v1/participants", OPERATOR, VIEWER),
            rule(GET, "/v1/waits", OPERATOR, VIEWER),
            rule(GET, "/v1/actions", OPERATOR, VIEWER),
            rule(GET, "/v1/activity", OPERATOR, VIEWER),
            rule(GET, "/v1/cluster", Role.values()),
            rule("PATCH", "/v1/cluster", OPERATOR),
            rule(GET, "/v1/cluster/slots", Role.values()),
            rule(GET, "/v1/cluster/layout", OPERATOR, VIEWER),
            rule(GET, "/v1/cluster/measurements", OPERATOR, VIEWER),
            rule(POST, "/v1/cluster/plan", OPERATOR),
            rule(POST, "/v1/cluster/nodes", NODE), // The nodes send their credential to the URL in the request.
            rule("DELETE", "/v1/cluster/nodes/{id}", OPERATOR),
            rule(POST, "/v1/cluster/nodes/{id}/drain", OPERATOR),
            rule("DELETE", "/v1/cluster/nodes/{id}/drain", OPERATOR),
            publicRoute("/v1/keys"),
            rule(POST, "/v1/cluster/groups/{group}/snapshot", OPERATOR),
            rule(POST, "/v1/cluster/groups/{group}/leader", OPERATOR),
            rule(POST, "/v1/cluster/members", NODE),
            rule(POST, "/v1/cluster/version", NODE),
            rule(GET, "/v1/cluster/catalog", NODE),
            rule(POST, "/v1/cluster/catalog", NODE),
            rule(POST, "/v1/cluster/keys", NODE),
            rule(GET, ACCEPTOR, NODE),
            rule(POST, ACCEPTOR + "/relays", NODE),
            rule(POST, ACCEPTOR + "/promises", NODE),
            rule(POST, ACCEPTOR + "/acceptances", NODE),
            rule(POST, ACCEPTOR + "/seals", NODE),
            rule(POST, ACCEPTOR + "/unlearned", NODE),
            rule(POST, ACCEPTOR + "/reports", NODE),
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
                && match.path().getPatternString().startsWith(LRA)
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
