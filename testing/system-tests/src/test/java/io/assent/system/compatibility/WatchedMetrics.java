package io.assent.system.compatibility;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/**
 * Extracts Prometheus metric names. Each metric is listed alone and with each of its labels, for example {@code up} and
 * {@code up job}.
 */
final class WatchedMetrics {

    private static final Path DEPLOY = Repository.path("deploy");
    private static final List<Path> QUERY_FILES = List.of(
            DEPLOY.resolve(Path.of("prometheus", "alerts.yaml")), DEPLOY.resolve(Path.of("grafana", "assent.json")));

    private static final Pattern GROUPINGS_AND_RANGES =
            Pattern.compile("\\b(by|on|without|ignoring|group_left|group_right) *\\([^)]*\\)|\\[[^]]*]");
    private static final Pattern METRIC = Pattern.compile("\\b([a-z_][a-z0-9_]*)(?:\\{([^}]*)}|\\b(?! *\\())");
    private static final Pattern LABEL = Pattern.compile("([a-z_]+)(?:=~|!~|!=|=)\"");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^([a-z][a-zA-Z0-9_]*)(?:\\{(.*)})? [^ ]+$");

    /** The series in which Prometheus keeps the state of its own alerts. */
    private static final String ALERT_STATE = "ALERTS_FOR_STATE\\{[^}]*}";

    private static final Set<String> OPERATORS = Set.of("and", "or", "unless", "bool", "offset");

    /** The metric and labels that Prometheus itself adds to the scraped data. */
    private static final Set<String> ADDED_BY_PROMETHEUS = Set.of("up", "job", "instance");

    /** Exists only on a server with an SSL bundle. {@code HelmCoordinatorIT} verifies it. */
    private static final String CERTIFICATE_EXPIRY = "ssl_chain_expiry_seconds";

    /** The prefix of metrics that exist only in a service with actions. {@code H2ActionTest} verifies them. */
    private static final String ACTIONS = "assent_participant_actions";

    /** These exist only after a leader's first assessment, or during a fault. {@code BlockedFailoverIT} verifies them. */
    private static final Set<String> FAILOVER = Set.of("assent_failover", "assent_raft_connection_failing");

    private WatchedMetrics() {}

    /** Returns the names that the alerts and the dashboard query from servers without TLS and without actions. */
    static Set<String> queried() throws IOException {
        List<String> expressions = new ArrayList<>();
        for (Path file : QUERY_FILES) {
            // JSON is YAML, too.
            collect(new Yaml().load(Files.readString(file)), expressions);
        }
        Set<String> names = new TreeSet<>();
        for (String expression : expressions) {
            String scraped = expression.replaceAll(ALERT_STATE, " ");
            METRIC.matcher(GROUPINGS_AND_RANGES.matcher(scraped).replaceAll(" "))
                    .results()
                    .filter(metric -> !OPERATORS.contains(metric.group(1)))
                    .filter(metric -> !metric.group(1).equals(CERTIFICATE_EXPIRY))
                    .filter(metric -> !metric.group(1).startsWith(ACTIONS))
                    .filter(metric -> !FAILOVER.contains(metric.group(1)))
                    .forEach(metric -> add(metric, names));
        }
        return names;
    }

    private static void collect(Object node, List<String> expressions) {
        if (node instanceof Map<?, ?> map) {
            if (map.get("expr") instanceof String expression) {
                expressions.add(expression);
            }
            map.values().forEach(value -> collect(value, expressions));
        } else if (node instanceof Collection<?> all) {
            all.forEach(value -> collect(value, expressions));
        }
    }

    /** Returns the names in a response from {@code /actuator/prometheus}. */
    static Set<String> exposed(String scraped) {
        Set<String> names = new TreeSet<>();
        SAMPLE.matcher(scraped).results().forEach(sample -> add(sample, names));
        return names;
    }

    private static void add(MatchResult metric, Collection<String> names) {
        String name = metric.group(1);
        if (ADDED_BY_PROMETHEUS.contains(name)) {
            return;
        }
        names.add(name);
        if (metric.group(2) != null) {
            LABEL.matcher(metric.group(2))
                    .results()
                    .map(label -> label.group(1))
                    .filter(label -> !ADDED_BY_PROMETHEUS.contains(label))
                    .forEach(label -> names.add(name + " " + label));
        }
    }
}
