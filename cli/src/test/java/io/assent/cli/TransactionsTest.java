package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.AttentionView;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionsView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the transaction commands against a scripted node. */
class TransactionsTest {

    private static final String ID = "0".repeat(40);
    private static final String NAME = "a\n" + (char) 0x1b + "[2J" + (char) 0x202e + "%s";
    private static final Map<String, Object> TRANSACTION = Map.of(
            "id",
            ID,
            "state",
            "PENDING",
            "name",
            NAME,
            "branches",
            List.of(),
            "heuristics",
            List.of(),
            "group",
            0,
            "term",
            1,
            "fieldOfALaterRelease",
            1);

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    @Test
    void escapesControlCharactersInTablesAndKeepsThemInJson() {
        node.respond(
                "GET /v1/transactions?limit=50",
                200,
                Map.of("transactions", List.of(TRANSACTION), "missing", List.of()));

        assertThat(node.run("transactions list").expect(ExitCode.OK).out())
                .hasLineCount(2)
                .contains("a\\u000a\\u001b[2J\\u202e%s");
        assertThat(node.run("transactions list -o json").json("/transactions/0/name"))
                .isEqualTo(NAME);
    }

    @Test
    void listsAndShowsTheCauseOfAnAbortOrElseItsCode() {
        Map<String, Object> labelled = new HashMap<>(TRANSACTION);
        labelled.putAll(Map.of("state", "ABORTED", "reason", Map.of("code", "INITIATOR", "cause", "stock: 409")));
        Map<String, Object> ofEarlierRelease = new HashMap<>(labelled);
        ofEarlierRelease.put("reason", Map.of("code", "TIMEOUT"));
        node.respond(
                "GET /v1/transactions?limit=50",
                200,
                Map.of("transactions", List.of(labelled, ofEarlierRelease), "missing", List.of()));
        node.respond("GET /v1/transactions/" + ID + "?consistency=local", 200, labelled);

        assertThat(node.run("transactions list").expect(ExitCode.OK).out())
                .containsSubsequence("CAUSE", "stock: 409", "TIMEOUT");
        assertThat(node.run("transactions show --local", ID).out()).containsPattern("Cause +stock: 409");
    }

    @Test
    void encodesFiltersAndReportsAnIncompleteList() {
        node.respond(
                "GET /v1/transactions?limit=50&attention=ANY&label=a%3Ab%26c",
                200, new TransactionsView(List.of(), "more", List.of(new MissingNodeView("n2", "Down."))));

        assertThat(node.run("transactions list --attention --label a:b&c")
                        .expect(ExitCode.DEGRADED)
                        .err())
                .contains("n2: Down.", "--cursor=more");
    }

    @Test
    void explainsEachCauseOfAttentionOnce() {
        List<Map<String, Object>> stuck = new ArrayList<>();
        for (String branch : List.of("bank-b", "stock", "bank-b")) {
            String remedy = "Start " + branch + ", or resolve or POST /v1/transactions/" + ID + "/resolution.";
            stuck.add(new HashMap<>(TRANSACTION));
            stuck.getLast().put("attention", new AttentionView("WAITS_FOR_ACK", null, branch, "No reply.", remedy));
        }
        node.respond(
                "GET /v1/transactions?limit=50&attention=ANY",
                200,
                Map.of("transactions", stuck, "missing", List.of()));

        assertThat(node.run("transactions list --attention").expect(ExitCode.OK).out())
                .contains("WAITS_FOR_ACK at bank-b, 2 transactions: No reply.", "at stock, 1 transaction:")
                .containsOnlyOnce("Start bank-b, or resolve.");
    }

    @Test
    void advisesAnUpgradeIfTheLeaderDoesNotKnowAnOperatorsAbort() {
        node.respond(
                "POST /v1/transactions/" + ID + "/abort", 400, Map.of("errors", List.of(Map.of("field", "operator"))));

        assertThat(node.run("transactions abort --reason stuck", ID)
                        .expect(ExitCode.REJECTED)
                        .err())
                .contains("Upgrade the coordinators");
    }

    @Test
    void namesTheIdOfAnExpiredTransaction() {
        node.respond("GET /v1/transactions/" + ID, 410, Map.of("detail", "Expired.", "transaction", ID));

        assertThat(node.run("transactions show", "0x" + "0".repeat(50))
                        .expect(ExitCode.REJECTED)
                        .err())
                .contains("The ID is " + ID, "assent prepared-branches");
    }

    @Test
    void sendsTheLoginNameOnlyIfTheCredentialHasNoNameAndReportsAnUndecidedAbortAsPending() {
        node.handle("POST /v1/transactions/" + ID + "/abort", exchange -> {
            if (node.requests.size() == 1) {
                ScriptedNode.send(exchange, 400, Map.of("errors", List.of(Map.of("field", "by"))));
            } else {
                ScriptedNode.send(exchange, 202, TRANSACTION);
            }
        });

        node.run("transactions abort --reason stuck", ID).expect(ExitCode.PENDING);

        assertThat(node.requests).hasSize(2);
        assertThat(node.requests.getFirst()).contains("\"by\":null", "\"operator\":true");
        assertThat(node.requests.getLast()).contains("\"by\":\"" + System.getProperty("user.name") + '"');
    }

    @Test
    void warnsOfAnUndeterminedState() {
        node.respond("GET /v1/transactions/" + ID + "?consistency=local", 202, TRANSACTION);

        assertThat(node.run("transactions show --local", ID)
                        .expect(ExitCode.DEGRADED)
                        .err())
                .contains("do not assume");
    }

    @Test
    void showsTheLeadersDetailsOfAFinishedTransactionOrElseTheFollowersOutcome() {
        Map<String, Object> finished = new HashMap<>(TRANSACTION);
        finished.putAll(Map.of("state", "COMMITTED", "outcome", "COMMITTED"));
        Map<String, Object> detailed = new HashMap<>(finished);
        detailed.put("initiator", "shop");
        node.respond("GET /v1/transactions/" + ID, 200, finished);
        node.respond("GET /v1/transactions/" + ID + "/events", 200, new EventsView(List.of(), true));
        try (ScriptedNode leader = new ScriptedNode()) {
            leader.respond("GET /v1/transactions/" + ID, 200, detailed);
            node.respond(Responses.CLUSTER, 200, Responses.cluster(leader.url(), "LEADER"));

            assertThat(node.run("transactions show", ID).expect(ExitCode.OK).out())
                    .containsPattern("Initiator +shop");

            leader.respond("GET /v1/transactions/" + ID, 503, Map.of());
            Run withoutDetails = node.run("transactions show", ID).expect(ExitCode.OK);
            assertThat(withoutDetails.out()).containsPattern("Outcome +COMMITTED");
            assertThat(withoutDetails.err()).contains("Only the leader has the details");
        }
    }

    @Test
    void resolutionThatNeedsASecondOperatorIsPending() {
        node.respond("POST /v1/transactions/" + ID + "/resolution", 202, new ConfirmationView("anna", "noon"));

        node.run("transactions resolve --branch b --outcome ABORTED --reason @pom.xml", ID)
                .expect(ExitCode.PENDING);

        assertThat(node.requests.getFirst()).contains("\"reason\":\"@pom.xml\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1095979860_AACVxH/oe4E7DQAAAAEAAAAAPEbsP/srlg==_YmFuay1i",
                "X'000095c47fe87b813b0d00000001000000003c46ec3ffb2b96',X'62616e6b2d62',1095979860",
                "0x000095C47FE87B813B0D00000001000000003C46EC3FFB2B9662616E6B2D62",
                "XID|1095979860|YmFuay1i|AACVxH_oe4E7DQAAAAEAAAAAPEbsP_srlg"
            })
    void acceptsADatabasesNameForAPreparedBranch(String name) {
        node.run("transactions show", name);

        assertThat(node.requests).containsExactly("GET /v1/transactions/0009bh3vt1to2eod0000008000000f26tgvvmasm");
    }

    @Test
    void rejectsThePreparedBranchOfAnotherTransactionManager() {
        node.run("transactions show", "131077_AACVxH/oe4E7DQAAAAEAAAAAPEbsP/srlg==_YmFuay1i")
                .expect(ExitCode.USAGE);

        assertThat(node.requests).isEmpty();
    }

    @Test
    void showsAnAbortReasonOnOneLineAndWithoutEmptyFields() {
        Map<String, Object> aborted = new HashMap<>(TRANSACTION);
        aborted.putAll(
                Map.of("state", "ABORTED", "reason", Map.of("code", "INITIATOR", "message", "ERROR: no\n  Detail: 7")));
        node.respond("GET /v1/transactions/" + ID + "?consistency=local", 200, aborted);

        assertThat(node.run("transactions show --local", ID).expect(ExitCode.OK).out())
                .contains("ERROR: no Detail: 7")
                .doesNotContain("Caused by");
    }
}
