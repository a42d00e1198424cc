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
 * Which role may ask for what: the one table of all routes. What stands here for a PARTICIPANT it may do for its own
 * participants only, which the controllers check, because it depends on the body. Whoever may do everything is not asked.
 */
public final class AccessRules {

    private static final String GET = "GET";
    private static final String POST = "POST";
    private static final String ACCEPTOR = "/v1/acceptor";

    /** For whoever has the shared secret, and no client: what shows or changes the process itself. */
    private static final Role[] NO_CLIENT = {};

    /** The first that fits is the one. */
    private static final List<Rule> TABLE = List.of(
            rule(POST, "/v1/transactions", INITIATOR),
            rule(POST, "/v1/transactions/{id}/commit", INITIATOR),
            rule(POST, "/v1/transactions/{id}/abort", INITIATOR),
            rule(POST, "/v1/batch", Role.values()), // Each request in it is checked by its own rule.
            rule(POST, "/v1/outcomes/lookup", PARTICIPANT),
            rule(POST, "/v1/acceptor/votes", PARTICIPANT),
            rule(POST, "/v1/transactions/{id}/branches", INITIATOR, PARTICIPANT),
            rule(GET, "/v1/transactions/{id}", INITIATOR, OPERATOR, VIEWER),
            rule(GET, "/v1/transactions/{id}/events", INITIATOR, OPERATOR, VIEWER),
            rule(GET, "/v1/transactions", OPERATOR, VIEWER),
            rule(GET, "/v1/events", OPERATOR, VIEWER),
            rule(POST, "/v1/transactions/{id}/resolution", OPERATOR),
            rule(GET, "/v1/participants", OPERATOR, VIEWER),
            rule(GET, "/v1/cluster", Role.values()),
            rule(GET, "/v1/cluster/slots", Role.values()),
            open("/v1/keys"),
            rule(POST, "/v1/cluster/groups/{group}/snapshot", OPERATOR),
            rule(POST, "/v1/cluster/groups/{group}/leader", OPERATOR),
            rule(POST, "/v1/cluster/members", NODE),
            rule(GET, ACCEPTOR, NODE),
            rule(POST, ACCEPTOR + "/relays", NODE),
            rule(POST, ACCEPTOR + "/promises", NODE),
            rule(POST, ACCEPTOR + "/acceptances", NODE),
            rule(POST, ACCEPTOR + "/seals", NODE),
            rule(POST, ACCEPTOR + "/unlearned", NODE),
            rule(POST, ACCEPTOR + "/reports", NODE),
            open("/actuator/health"),
            open("/actuator/health/liveness"),
            open("/actuator/health/readiness"),
            rule(GET, "/actuator/health/**", OPERATOR, VIEWER),
            rule(GET, "/actuator/prometheus", OPERATOR, VIEWER),
            rule(GET, "/actuator/metrics/**", OPERATOR, VIEWER),
            rule(GET, "/actuator", OPERATOR, VIEWER),
            rule(null, "/actuator/**", NO_CLIENT), // A heap dump has every secret in it.
            rule(null, "/error", NO_CLIENT),
            open("/console/**"),
            open("/v3/api-docs/**"),
            open("/v3/api-docs.yaml"),
            open("/swagger-ui.html"),
            open("/swagger-ui/**"));

    private static final Set<String> DOTS = Set.of(".", "..");

    private AccessRules() {}

    /**
     * A line of the table.
     *
     * @param method null for all
     * @param roles of which one is enough; null when not even a secret is needed
     */
    private record Rule(
            @Nullable String method,
            PathPattern path,
            @Nullable Set<Role> roles) {

        boolean takes(String given) {
            return method == null || method.equals(given) || method.equals(GET) && given.equals("HEAD");
        }
    }

    private static Rule rule(@Nullable String method, String path, Role... roles) {
        Set<Role> enough = EnumSet.noneOf(Role.class);
        enough.addAll(List.of(roles));
        return new Rule(method, PathPatternParser.defaultInstance.parse(path), enough);
    }

    private static Rule open(String path) {
        return new Rule(null, PathPatternParser.defaultInstance.parse(path), null);
    }

    /** Whether a request needs not even a secret. */
    static boolean isOpen(String method, PathContainer path) {
        Rule found = find(method, path);
        return found != null && found.roles() == null;
    }

    /** A path with dots as a segment has no rule: what it leads to is not what it begins with. */
    private static @Nullable Rule find(String method, PathContainer path) {
        for (Rule rule : TABLE) {
            if (rule.takes(method) && rule.path().matches(path)) {
                return climbs(path) ? null : rule;
            }
        }
        return null;
    }

    private static boolean climbs(PathContainer path) {
        return path.elements().stream()
                .anyMatch(element ->
                        element instanceof PathContainer.PathSegment segment && DOTS.contains(segment.valueToMatch()));
    }

    /**
     * Demands the right to a route.
     *
     * @param path the path, or its template
     * @throws AccessRefusedException when the caller has not the role that it takes
     * @throws ResponseStatusException when there is no such route: what has no rule is closed to clients
     */
    public static void require(Caller caller, String method, PathContainer path) {
        if (caller.mayDoEverything()) {
            return;
        }
        Rule found = find(method, path);
        if (found == null) {
            throw noRoute(method, path);
        }
        Set<Role> enough = found.roles();
        if (enough != null && enough.stream().noneMatch(caller.roles()::contains)) {
            throw AccessRefusedException.ofRoles(caller, method + " " + found.path(), enough);
        }
    }

    private static ResponseStatusException noRoute(String method, PathContainer path) {
        List<HttpMethod> others = TABLE.stream()
                .filter(rule -> rule.path().matches(path) && !rule.takes(method))
                .map(rule -> HttpMethod.valueOf(String.valueOf(rule.method())))
                .toList();
        return others.isEmpty()
                ? new ResponseStatusException(HttpStatus.NOT_FOUND)
                : new MethodNotAllowedException(method, others);
    }
}
