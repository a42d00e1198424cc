package io.assent.cli.status;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Request;
import io.assent.cli.client.Response;
import io.assent.cli.output.CommandException;
import io.assent.cli.sagas.Resumptions;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.api.AttentionView;
import io.assent.protocol.api.ContradictionsView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.ParticipantsView;
import io.assent.protocol.api.SagasView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.wire.ApiPaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * Summarizes the contradictions, services, transactions, sagas and actions that need an operator, and says which could
 * not be checked.
 */
record StuckWork(ApiClient client) {

    private static final String QUERY = "?attention=ANY&limit=500";

    List<String> find(StatusReport cluster) {
        List<String> findings = new ArrayList<>(check("Contradictions", this::contradictions));
        findings.addAll(check("Services", () -> services(cluster)));
        if (cluster.groups().stream().anyMatch(group -> group.leader() == null)) {
            // A search would wait for the leader.
            findings.add("Transactions and sagas were not checked, because a leader is unknown.");
            return List.copyOf(findings);
        }
        findings.addAll(check("Transactions", this::transactions));
        findings.addAll(check("Sagas", this::sagas));
        findings.addAll(check("Sagas that wait to be resumed", this::blockedSagas));
        findings.addAll(check("Actions", this::actions));
        return List.copyOf(findings);
    }

    private static List<String> check(String subject, Supplier<List<String>> search) {
        try {
            return ApiClient.ifSupported(search).orElse(List.of());
        } catch (CommandException e) {
            return List.of(subject + " could not be checked. " + e.getMessage());
        }
    }

    private List<String> contradictions() {
        return client
                .send(Request.get(ApiPaths.CLUSTER_CONTRADICTIONS))
                .as(ContradictionsView.class)
                .contradictions()
                .stream()
                .map(entry -> entry.node() + " has met a contradiction"
                        + (entry.transaction() == null ? "" : " in transaction " + entry.transaction()) + ". "
                        + entry.message() + " See \"A coordinator has met a contradiction\" in the runbook.")
                .toList();
    }

    /** The coordinator applies the rules, so the console has the same findings. An earlier release has none. */
    private List<String> services(StatusReport cluster) {
        Response response = client.send(Request.get(ApiPaths.PARTICIPANTS));
        if (!response.as(JsonNode.class).hasNonNull("problems")) {
            return List.of();
        }
        ParticipantsView view = response.as(ParticipantsView.class);
        List<String> findings = new ArrayList<>();
        for (var problem : Objects.requireNonNull(view.problems())) {
            findings.add(problem.title() + ". " + problem.message() + " " + problem.remedy());
        }
        view.missing().stream()
                .filter(missing -> cluster.isUp(missing.node())) // Any other node is already listed as a problem.
                .forEach(missing -> findings.add(
                        "The services could not be checked at " + missing.node() + ". " + missing.reason()));
        return List.copyOf(findings);
    }

    private List<String> actions() {
        return client.send(Request.get(ApiPaths.ACTIONS)).as(ActionsView.class).reports().stream()
                .map(report -> report.total() + (report.total() == 1 ? " action" : " actions")
                        + " could not be confirmed or cancelled at " + report.participant()
                        + ". See \"An action does not complete\" in the runbook.")
                .toList();
    }

    private List<String> transactions() {
        TransactionsView found =
                client.send(Request.get(ApiPaths.TRANSACTIONS + QUERY)).as(TransactionsView.class);
        Map<String, Integer> causes = new TreeMap<>();
        for (FoundTransactionView each : found.transactions()) {
            AttentionView attention = each.attention();
            if (attention != null) {
                causes.merge(
                        attention.code() + (attention.branch() == null ? "" : " at " + attention.branch()),
                        1,
                        Integer::sum);
            }
        }
        List<String> findings = describe("transaction", causes, found.next() != null);
        found.missing()
                .forEach(missing -> findings.add(
                        "The transactions of " + missing.node() + " could not be checked. " + missing.reason()));
        return findings;
    }

    private List<String> sagas() {
        SagasView found = client.send(Request.get(ApiPaths.SAGAS + QUERY)).as(SagasView.class);
        Map<String, Integer> causes = new TreeMap<>();
        found.sagas().forEach(saga -> causes.merge(String.valueOf(saga.attention()), 1, Integer::sum));
        List<String> findings = describe("saga", causes, found.next() != null);
        found.missingGroups().forEach(group -> findings.add("The sagas of group " + group + " could not be checked."));
        return findings;
    }

    private List<String> blockedSagas() {
        return Resumptions.fetch(client).map(Resumptions::blockedFindings).orElse(List.of());
    }

    private static List<String> describe(String noun, Map<String, Integer> causes, boolean more) {
        String remedy = " Run \"assent " + noun + "s list --attention\".";
        List<String> findings = new ArrayList<>();
        causes.forEach((cause, count) -> findings.add(
                count + " " + noun + (count == 1 ? " needs" : "s need") + " attention: " + cause + "." + remedy));
        if (more) {
            findings.add("Older " + noun + "s may need attention." + remedy);
        }
        return findings;
    }
}
