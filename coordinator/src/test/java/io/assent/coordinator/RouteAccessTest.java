package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.security.Role;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.micrometer.metrics.test.autoconfigure.AutoConfigureMetrics;
import org.springframework.test.context.TestPropertySource;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.function.support.RouterFunctionMapping;
import org.springframework.web.servlet.handler.AbstractUrlHandlerMapping;
import org.springframework.web.servlet.mvc.method.RequestMappingInfo;
import org.springframework.web.servlet.mvc.method.RequestMappingInfoHandlerMapping;

/** Tests which roles may call each route. A route that is missing from the table of expected roles fails the test. */
@SystemTest
@ApiTest
@AutoConfigureMetrics
@TestPropertySource(
        properties = {
            "assent.security.secret=" + RouteAccessTest.SHARED,
            "assent.security.participant-hosts.bank-a=127.0.0.1:8091",
            "assent.security.clients[0].name=INITIATOR",
            "assent.security.clients[0].secret=INITIATOR-" + RouteAccessTest.SECRET,
            "assent.security.clients[0].roles=INITIATOR",
            "assent.security.clients[1].name=PARTICIPANT",
            "assent.security.clients[1].secret=PARTICIPANT-" + RouteAccessTest.SECRET,
            "assent.security.clients[1].roles=PARTICIPANT",
            "assent.security.clients[1].participants=bank-a",
            "assent.security.clients[2].name=OPERATOR",
            "assent.security.clients[2].secret=OPERATOR-" + RouteAccessTest.SECRET,
            "assent.security.clients[2].roles=OPERATOR",
            "assent.security.clients[3].name=VIEWER",
            "assent.security.clients[3].secret=VIEWER-" + RouteAccessTest.SECRET,
            "assent.security.clients[3].roles=VIEWER",
            "assent.security.clients[4].name=NODE",
            "assent.security.clients[4].secret=NODE-" + RouteAccessTest.SECRET,
            "assent.security.clients[4].roles=NODE",
            "assent.security.clients[5].name=PAUSER",
            "assent.security.clients[5].secret=PAUSER-" + RouteAccessTest.SECRET,
            "assent.security.clients[5].roles=PAUSER"
        })
class RouteAccessTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";
    static final String SHARED = "shared-" + SECRET;

    private static final String EVERY_CLIENT = "INITIATOR PARTICIPANT OPERATOR VIEWER PAUSER NODE";
    private static final String OPEN = "open";
    private static final String NO_CLIENT = "";

    /** Spring's default resource routes. They have no access rule, so clients get a 404 response. */
    private static final Set<String> CATCH_ALL = Set.of("GET /**", "GET /webjars/**");

    private static final Map<String, String> EXPECTED = new TreeMap<>(Map.ofEntries(
            Map.entry("POST /v1/transactions", "INITIATOR"),
            Map.entry("GET /v1/transactions", "OPERATOR VIEWER"),
            Map.entry("GET /v1/events", "OPERATOR VIEWER"),
            Map.entry("GET /v1/transactions/{id}", "INITIATOR OPERATOR VIEWER"),
            Map.entry("GET /v1/transactions/{id}/events", "INITIATOR OPERATOR VIEWER"),
            Map.entry("POST /v1/transactions/{id}/branches", "INITIATOR PARTICIPANT"),
            Map.entry("POST /v1/transactions/{id}/commit", "INITIATOR"),
            Map.entry("POST /v1/transactions/{id}/abort", "INITIATOR PARTICIPANT OPERATOR"),
            Map.entry("POST /v1/transactions/{id}/resolution", "OPERATOR"),
            Map.entry("GET /v1/transactions/{id}/resolution", "OPERATOR VIEWER"),
            Map.entry("GET /v1/sagas", "OPERATOR VIEWER"),
            Map.entry("GET /v1/sagas/{id}", "OPERATOR VIEWER"),
            Map.entry("POST /v1/sagas/{id}/cancel", "OPERATOR"),
            Map.entry("POST /v1/sagas/{id}/close", "OPERATOR"),
            Map.entry("POST /v1/sagas/{id}/release", "OPERATOR"),
            Map.entry("POST /v1/sagas/{id}/retry", "OPERATOR"),
            Map.entry("POST /v1/sagas/{id}/settle", "OPERATOR"),
            Map.entry("POST /lra-coordinator/start", "INITIATOR PARTICIPANT"), // A participant only for a nested saga.
            Map.entry("PUT /lra-coordinator/{id}", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/{id}/remove", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/{id}/renew", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/{id}/close", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/{id}/strict-close", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/{id}/cancel", "INITIATOR PARTICIPANT"),
            Map.entry("GET /lra-coordinator/{id}/status", "INITIATOR PARTICIPANT"),
            Map.entry("GET /lra-coordinator/recovery", "OPERATOR"),
            Map.entry("GET /lra-coordinator/recovery/{id}/{participant}", "INITIATOR PARTICIPANT"),
            Map.entry("PUT /lra-coordinator/recovery/{id}/{participant}", "INITIATOR PARTICIPANT"),
            Map.entry("POST /v1/leases", "INITIATOR"),
            Map.entry("POST /v1/leases/release", "INITIATOR"),
            Map.entry("POST /v1/batch", EVERY_CLIENT), // Each item is authorized separately.
            Map.entry("POST /v1/pauses", "PAUSER"),
            Map.entry("DELETE /v1/pauses/{id}", "PAUSER"),
            Map.entry("POST /v1/cluster/pause", "PAUSER"),
            Map.entry("POST /v1/cluster/resume", "PAUSER"),
            Map.entry("POST /v1/outcomes/lookup", "PARTICIPANT OPERATOR VIEWER"),
            Map.entry("POST /v1/waits", "PARTICIPANT"),
            Map.entry("POST /v1/actions", "PARTICIPANT"),
            Map.entry("POST /v1/resumptions", "PARTICIPANT"),
            Map.entry("POST /v1/transactions/{id}/heuristics", "PARTICIPANT"),
            Map.entry("POST /v1/transactions/{id}/late-commits", "PARTICIPANT"),
            Map.entry("GET /v1/waits", "OPERATOR VIEWER"),
            Map.entry("GET /v1/actions", "OPERATOR VIEWER"),
            Map.entry("GET /v1/resumptions", "OPERATOR VIEWER"),
            Map.entry("GET /v1/participants", "OPERATOR VIEWER"),
            Map.entry("GET /v1/activity", "OPERATOR VIEWER"),
            Map.entry("GET /v1/caller", EVERY_CLIENT),
            Map.entry("GET /v1/cluster", EVERY_CLIENT),
            Map.entry("PATCH /v1/cluster", "OPERATOR"),
            Map.entry("GET /v1/cluster/slots", EVERY_CLIENT),
            Map.entry("GET /v1/cluster/layout", "OPERATOR VIEWER"),
            Map.entry("GET /v1/cluster/measurements", "OPERATOR VIEWER"),
            Map.entry("GET /v1/cluster/contradictions", "OPERATOR VIEWER"),
            Map.entry("POST /v1/cluster/contradictions", "NODE"),
            Map.entry("POST /v1/cluster/plan", "OPERATOR"),
            Map.entry("POST /v1/cluster/nodes", "NODE"),
            Map.entry("DELETE /v1/cluster/nodes/{id}", "OPERATOR"),
            Map.entry("POST /v1/cluster/nodes/{id}/drain", "OPERATOR"),
            Map.entry("DELETE /v1/cluster/nodes/{id}/drain", "OPERATOR"),
            Map.entry("GET /v1/cluster/catalog", "NODE"),
            Map.entry("POST /v1/cluster/catalog", "NODE"),
            Map.entry("POST /v1/cluster/keys", "NODE"),
            Map.entry("GET /v1/keys", OPEN),
            Map.entry("POST /v1/cluster/groups/{group}/snapshot", "OPERATOR"),
            Map.entry("POST /v1/cluster/groups/{group}/leader", "OPERATOR"),
            Map.entry("GET /v1/cluster/groups/{group}/commits", "OPERATOR VIEWER"),
            Map.entry("POST /v1/cluster/members", "NODE"),
            Map.entry("POST /v1/cluster/version", "NODE"),
            Map.entry("GET /v1/acceptor", "NODE"),
            Map.entry("POST /v1/acceptor/votes", "PARTICIPANT"),
            Map.entry("POST /v1/acceptor/relays", "NODE"),
            Map.entry("POST /v1/acceptor/promises", "NODE"),
            Map.entry("POST /v1/acceptor/acceptances", "NODE"),
            Map.entry("POST /v1/acceptor/seals", "NODE"),
            Map.entry("POST /v1/acceptor/unlearned", "NODE"),
            Map.entry("POST /v1/acceptor/reports", "NODE"),
            Map.entry("GET /error", NO_CLIENT),
            Map.entry("GET /actuator", "OPERATOR VIEWER"),
            Map.entry("GET /actuator/health", OPEN),
            Map.entry("GET /actuator/health/**", "OPERATOR VIEWER"),
            Map.entry("GET /actuator/prometheus", "OPERATOR VIEWER"),
            Map.entry("GET /", OPEN),
            Map.entry("GET /console", OPEN),
            Map.entry("GET /console/", OPEN),
            Map.entry("GET /console/**", OPEN),
            Map.entry("GET /v3/api-docs", OPEN),
            Map.entry("GET /v3/api-docs.yaml", OPEN),
            Map.entry("GET /v3/api-docs/swagger-config", OPEN),
            Map.entry("GET /swagger-ui.html", OPEN),
            Map.entry("GET /swagger-ui/**", OPEN)));

    private final FakeGroup group;
    private final Api api;
    private final List<HandlerMapping> mappings;

    RouteAccessTest(FakeGroup group, Api api, List<HandlerMapping> mappings) {
        this.group = group;
        this.api = api;
        this.mappings = mappings;
    }

    @BeforeEach
    void stubOverloadedLeader() {
        group.respondWith(LeaderResponse.Plain.OVERLOADED);
    }

    static Collection<String> routes() {
        return EXPECTED.keySet();
    }

    private Set<String> routesOfTheApplication() {
        Set<String> found = new TreeSet<>();
        for (HandlerMapping mapping : mappings) {
            switch (mapping) {
                case RequestMappingInfoHandlerMapping methods ->
                    methods.getHandlerMethods().keySet().forEach(info -> found.addAll(routesOf(info)));
                case AbstractUrlHandlerMapping urls ->
                    urls.getHandlerMap().keySet().forEach(path -> found.add("GET " + folderOf(path)));
                case RouterFunctionMapping functions ->
                    assertThat(functions.getRouterFunction()).isNull();
                default -> throw new AssertionError("Its routes are not known here: " + mapping);
            }
        }
        return found;
    }

    /** Reduces a resource path to its top folder, because the names and versions below it change. */
    private static String folderOf(String path) {
        return path.replaceFirst("^(/[^/*]+/).*\\*.*", "$1**");
    }

    private static List<String> routesOf(RequestMappingInfo info) {
        List<String> methods = info.getMethodsCondition().getMethods().isEmpty()
                ? List.of("GET")
                : info.getMethodsCondition().getMethods().stream()
                        .map(Enum::name)
                        .toList();
        return methods.stream()
                .flatMap(method -> info.getPatternValues().stream().map(path -> method + " " + path))
                .toList();
    }

    @Test
    void everyRouteIsListedWithItsPermittedRoles() {
        Set<String> listed = new TreeSet<>(EXPECTED.keySet());
        listed.addAll(CATCH_ALL);

        assertThat(routesOfTheApplication()).isEqualTo(listed);
    }

    @ParameterizedTest
    @MethodSource("routes")
    void routeAcceptsOnlyItsPermittedRoles(String route) {
        String expected = String.valueOf(EXPECTED.get(route));
        Set<String> permitted = expected.equals(OPEN)
                ? Arrays.stream(Role.values()).map(Role::name).collect(Collectors.toSet())
                : Set.of(expected.split(" "));
        for (Role role : Role.values()) {
            for (Api.Reply reply : send(route, "Authorization", "Bearer " + role + "-" + SECRET)) {
                if (permitted.contains(role.name())) {
                    assertThat(reply.status()).as("%s: %s", role, reply).isNotIn(401, 403);
                    assertThat(reply.header("Assent-Caller")).contains(role.name());
                } else {
                    assertThat(reply.expect(ProblemType.FORBIDDEN).text("/detail"))
                            .contains("\"" + role + "\" is not permitted to")
                            .contains(expected.replace(" ", " or "));
                }
            }
        }
        for (Api.Reply reply : send(route)) {
            assertThat(reply.status() == 401).as("without a secret").isEqualTo(!expected.equals(OPEN));
        }
        for (Api.Reply reply : send(route, "Authorization", "Bearer " + SHARED)) {
            assertThat(reply.status()).as("with the shared secret").isNotIn(401, 403);
        }
    }

    /** Sends a request through Spring MVC and, if the route has one, through the fast path. */
    private List<Api.Reply> send(String route, String... headers) {
        String path = route.substring(route.indexOf(' ') + 1).replaceAll("\\{\\w+}|\\*\\*", "x");
        if (route.startsWith("PATCH")) {
            return List.of(api.patch(path, "{}", headers));
        }
        if (route.startsWith("PUT")) {
            return List.of(api.put(path, "", headers));
        }
        if (route.startsWith("DELETE")) {
            return List.of(api.delete(path, headers));
        }
        return route.startsWith("GET")
                // An invalid filter makes the event stream fail after authorization, instead of staying open.
                ? List.of(api.get(path.equals("/v1/events") ? path + "?x=y" : path, headers))
                : List.of(api.post(path, "{}", headers), api.post(path + "?way=mvc", "{}", headers));
    }

    @Test
    void eachItemOfABatchIsAuthorizedSeparately() {
        String id = group.issue().toString();
        String batch = "{'requests':[{'begin':{}},{'transaction':'" + id
                + "','commit':{'branches':[]}},{'transaction':'" + id + "','abort':{}}]}";
        for (Role role : Role.values()) {
            String lines = api.post("/v1/batch", batch, "Authorization", "Bearer " + role + "-" + SECRET)
                    .expect(200)
                    .response()
                    .body();

            List<String> refused = new ArrayList<>(lines.lines().toList());
            refused.removeIf(line -> !line.contains(ProblemType.FORBIDDEN.urn()));
            assertThat(lines.lines()).hasSize(3);
            assertThat(refused)
                    .as("%s", role)
                    .hasSize(Map.of(Role.INITIATOR, 0, Role.PARTICIPANT, 2, Role.OPERATOR, 2)
                            .getOrDefault(role, 3));
        }
    }

    @Test
    void enlistItemOfABatchNeedsTheSameRoleAsASingleRequest() {
        String batch = "{'requests':[{'transaction':'" + group.issue() + "','enlist':{}}]}";
        for (Role role : Role.values()) {
            Api.Reply line = api.post("/v1/batch", batch, "Authorization", "Bearer " + role + "-" + SECRET);

            boolean permitted = role == Role.INITIATOR || role == Role.PARTICIPANT;
            assertThat(line.expect(200).text("/problem/type"))
                    .as("%s", role)
                    .isEqualTo((permitted ? ProblemType.INVALID_REQUEST : ProblemType.FORBIDDEN).urn());
        }
    }

    @Test
    void unknownPathOrMethodReturns404Or405ToAnAuthenticatedClient() {
        String[] operator = {"Authorization", "Bearer OPERATOR-" + SECRET};

        api.get("/v1/other", operator).expect(404);
        api.get("/webjars/x", operator).expect(404);
        assertThat(api.get("/v1/batch", operator).expect(405).header("Allow")).contains("POST");
        assertThat(api.get("/console/%2e%2e/v1/transactions", operator).status())
                .isBetween(400, 404);
    }

    @Test
    void enlistAndCommitRejectAnEndpointOutsideTheParticipantsConfiguredHosts() {
        String[] initiator = {"Authorization", "Bearer INITIATOR-" + SECRET};
        String path = "/v1/transactions/" + group.issue();
        String pinned = "'participant':'bank-a','endpoint':'http://127.0.0.1:8091/a'";
        String foreign = "'participant':'bank-a','endpoint':'http://127.0.0.1:8092/a'";
        String foreignFallback = pinned + ",'fallbackEndpoint':'http://127.0.0.1:8092/a'";

        api.post(path + "/branches", "{" + pinned + "}", initiator).expect(ProblemType.OVERLOADED);
        for (String branch : List.of(foreign, foreignFallback)) {
            api.post(path + "/branches", "{" + branch + "}", initiator).expect(ProblemType.ENDPOINT_NOT_ALLOWED);
            assertThat(api.post(path + "/commit", "{'branches':[{" + branch + "}]}", initiator)
                            .expect(ProblemType.ENDPOINT_NOT_ALLOWED)
                            .text("/errors/0/message"))
                    .contains("assent.security.participant-hosts.bank-a");
        }
    }
}
