package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ConfirmationView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code assent retire-service} without a database, against a scripted node with two pages of transactions. */
class RetireTest {

    private static final String SEARCH = "GET /v1/transactions?attention=ANY&participant=bank-b&limit=500";
    private static final String COMMAND = "retire-service bank-b --by anna --reason gone --without-database committed";

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    private static Map<String, Object> transaction(String id, String outcome, String branchState) {
        Map<String, Object> view = new HashMap<>(Map.of("id", id, "heuristics", List.of(), "group", 0, "term", 1));
        view.put("outcome", outcome);
        view.put("branches", List.of(Map.of("participant", "bank-b", "state", branchState)));
        return view;
    }

    private void find(Object... secondPage) {
        List<Object> first = List.of(
                transaction("committed", "COMMITTED", "PREPARED"),
                transaction("waits-for-another", "COMMITTED", "COMMITTED"));
        node.respond(SEARCH, 200, Map.of("transactions", first, "next", "more", "missing", List.of()));
        node.respond(SEARCH + "&cursor=more", 200, Map.of("transactions", List.of(secondPage), "missing", List.of()));
    }

    private void respondToResolution(String id, int status, Object body) {
        node.respond("POST /v1/transactions/" + id + "/resolution", status, body);
    }

    private List<String> changes() {
        return node.requests.stream().filter(each -> each.startsWith("POST")).toList();
    }

    @BeforeEach
    void scriptTwoStuckBranches() {
        find(transaction("aborted", "ABORTED", "WORKING"));
        respondToResolution("committed", 200, Map.of());
        respondToResolution("aborted", 200, Map.of());
    }

    @Test
    void resolvesTheUnconfirmedBranchesOfAllPages() {
        assertThat(node.run(COMMAND).expect(ExitCode.OK).out())
                .containsPattern("Resolved as COMMITTED +1")
                .containsPattern("Resolved as ABORTED +1");

        assertThat(changes())
                .satisfiesExactlyInAnyOrder(
                        request -> assertThat(request).contains("/committed/", "\"outcome\":\"COMMITTED\""),
                        request -> assertThat(request).contains("/aborted/", "\"outcome\":\"ABORTED\""));
    }

    @Test
    void aDryRunChangesNothing() {
        assertThat(node.run(COMMAND + " --dry-run").expect(ExitCode.OK).out())
                .contains("nothing was changed")
                .containsPattern("Resolved as COMMITTED +1");

        assertThat(changes()).isEmpty();
    }

    @Test
    void leavesUndecidedHeuristicAndAlreadyResolvedBranchesToTheOperator() {
        Map<String, Object> heuristic = transaction("heuristic", "COMMITTED", "UNKNOWN");
        heuristic.put("heuristics", List.of(Map.of("branch", "bank-b", "kind", "HAZARD")));
        find(heuristic, transaction("undecided", null, "WORKING"));
        respondToResolution("committed", 409, Map.of("detail", "Already resolved by berta."));

        assertThat(node.run(COMMAND).expect(ExitCode.DEGRADED).out())
                .containsPattern("Resolved as COMMITTED +0")
                .containsPattern("Left to you +3")
                .contains("Already resolved by berta.", "undecided: The transaction is undecided", "heuristic outcome");
        assertThat(changes()).hasSize(1);
    }

    @Test
    void resolutionsThatNeedASecondOperatorArePending() {
        respondToResolution("committed", 202, new ConfirmationView("anna", "noon"));

        assertThat(node.run(COMMAND).expect(ExitCode.PENDING).out()).containsPattern("Awaiting a second operator +1");
    }

    @Test
    void aMissingRoleStopsTheCommand() {
        respondToResolution("committed", 403, Map.of("detail", "The role OPERATOR is required."));

        assertThat(node.run(COMMAND).expect(ExitCode.DENIED).err()).contains("of 2 resolutions", "OPERATOR");
    }
}
