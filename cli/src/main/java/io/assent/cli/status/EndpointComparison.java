package io.assent.cli.status;

import io.assent.cli.client.ApiClient;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ClusterView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that the configured endpoints belong to one cluster, which the incarnation of group 0 identifies. */
final class EndpointComparison {

    private EndpointComparison() {}

    /** Returns the problems, each with its remedy. An endpoint that does not respond is not one of them. */
    static List<String> problems(ApiClient client) {
        List<String> problems = new ArrayList<>();
        if (client.urls().size() == 1) {
            return problems;
        }
        Map<String, ClusterView> views = client.clusterAtEach((url, failure) -> {
            if (failure.exitCode() == ExitCode.DENIED) {
                problems.add("Endpoint " + url
                        + " rejects the credentials. Check its secrets, and that it belongs to this cluster.");
            }
        });
        Map<String, List<String>> clusters = new LinkedHashMap<>();
        views.forEach((url, view) -> view.groups().stream()
                .filter(group -> group.id() == 0)
                .flatMap(group -> Stream.ofNullable(group.incarnation()))
                .forEach(identity -> clusters.computeIfAbsent(identity, any -> new ArrayList<>())
                        .add(url)));
        if (clusters.size() > 1) {
            problems.add("The endpoints belong to different clusters: "
                    + clusters.values().stream().map(Object::toString).collect(Collectors.joining(" and "))
                    + ". Correct --endpoints, or see \"A node has founded its own cluster\" in the runbook.");
        }
        return problems;
    }
}
