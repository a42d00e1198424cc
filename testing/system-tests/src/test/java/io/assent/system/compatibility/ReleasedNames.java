package io.assent.system.compatibility;

import io.assent.launcher.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/**
 * Collects the property, route and metric names that users' programs, configuration files and dashboards depend on, one
 * per line.
 */
final class ReleasedNames {

    /** Exposes the actuator endpoints that list meters and routes, which coordinators and banks hide by default. */
    static final String OPTION =
            "--management.endpoints.web.exposure.include=health,mappings,metrics,prepared,prometheus";

    /** Enables a coordinator's LRA routes. No test follows this URL. */
    static final String LRA_OPTION = "--assent.lra.url=http://127.0.0.1:0/lra-coordinator";

    private static final Pattern PROPERTY = Pattern.compile("(?m)^\\| `(assent[^`]*)`");

    private final RestClient http = RestClient.create();

    /** Returns the names from the configuration page and from the servers, which must have processed transactions. */
    List<String> of(Path checkout, Server coordinator, Server bank) throws IOException {
        Collection<String> names = new TreeSet<>();
        PROPERTY.matcher(Files.readString(checkout.resolve("docs/reference/configuration.md")))
                .results()
                .forEach(found -> names.add("setting " + found.group(1)));
        addRoutes(coordinator, names);
        Stream.of(coordinator, bank).forEach(server -> addMeters(server, names));
        return List.copyOf(names);
    }

    /** Includes the routes between coordinators, because a cluster runs two versions during an upgrade. */
    private void addRoutes(Server coordinator, Collection<String> names) {
        for (JsonNode mapped :
                getJson(coordinator.url() + "/actuator/mappings").findValues("requestMappingConditions")) {
            for (JsonNode path : mapped.path("patterns")) {
                if (path.asString().matches("/(v1/|lra-coordinator).*")) {
                    mapped.path("methods")
                            .forEach(method -> names.add(
                                    "route " + method.asString().toLowerCase(Locale.ROOT) + " " + path.asString()));
                }
            }
        }
    }

    /** Returns the names that Prometheus would scrape from the servers. See {@link WatchedMetrics}. */
    Set<String> scrapeMetricNames(Server... servers) {
        Set<String> names = new TreeSet<>();
        for (Server server : servers) {
            names.addAll(WatchedMetrics.exposed(Objects.requireNonNull(http.get()
                    .uri(server.url() + "/actuator/prometheus")
                    .retrieve()
                    .body(String.class))));
        }
        return names;
    }

    private void addMeters(Server server, Collection<String> names) {
        String meters = server.url() + "/actuator/metrics";
        for (JsonNode name : getJson(meters).path("names")) {
            String meter = name.asString();
            if (meter.startsWith("assent.")) {
                names.add("meter " + meter);
                getJson(meters + "/" + meter)
                        .path("availableTags")
                        .forEach(tag -> names.add(
                                "meter " + meter + " " + tag.path("tag").asString()));
            }
        }
    }

    private JsonNode getJson(String url) {
        return Objects.requireNonNull(http.get().uri(url).retrieve().body(JsonNode.class));
    }
}
