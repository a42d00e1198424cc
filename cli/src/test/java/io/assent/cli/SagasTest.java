package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.api.SagasView;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the saga commands against a scripted node. */
class SagasTest {

    private static final String ID = "0a".repeat(22);
    private static final String PATH = "/v1/sagas/" + ID;
    private static final String LIST = "GET /v1/sagas?limit=50";
    private static final String NOON = "2030-01-01T12:00:00Z";

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    private static SagaView.Summary summary(String phase, String attention) {
        return new SagaView.Summary(
                ID,
                "trip\n%s",
                "CANCELLING",
                phase,
                attention,
                NOON,
                NOON,
                null,
                NOON,
                "CLIENT",
                2,
                "ORDER\n17",
                "EXCEPTION",
                "Sold\nout");
    }

    private static SagaView saga(String phase, String attention) {
        String sdkLink = "http://hotel/assent/v1/sagas/hotel/room/" + "f".repeat(64) + "/compensate";
        SagaView.Intervention settlement = new SagaView.Intervention("anna", "refunded", NOON);
        return new SagaView(
                summary(phase, attention),
                List.of(new SagaView.Nested(1, 0, "extras", "CANCELLED", NOON, null, "PARENT")),
                List.of(
                        new SagaView.Step(
                                1,
                                0,
                                sdkLink,
                                "COMPENSATING",
                                NOON,
                                "COMPENSATE",
                                7,
                                "a\nb",
                                NOON,
                                List.of(),
                                null,
                                "f".repeat(64)),
                        new SagaView.Step(
                                2,
                                1,
                                "http://cars/undo",
                                "COMPENSATED",
                                NOON,
                                null,
                                1,
                                null,
                                null,
                                List.of(),
                                settlement,
                                null)),
                null);
    }

    private static String urlOf(int scope) {
        return "https://assent/lra-coordinator/" + ID + "-" + scope + "-" + "e".repeat(32);
    }

    @Test
    void showsEachStepWithItsAttemptsNextRetryAndLastError() {
        node.respond("GET " + PATH, 200, saga("ENDING", "STUCK"));

        assertThat(node.run("sagas show", ID).expect(ExitCode.OK).out())
                .containsPattern("1 +- +hotel/room +COMPENSATING +COMPENSATE +7 +" + NOON + " +a\\\\u000ab")
                .containsPattern("2 +1 +http://cars/undo +COMPENSATED +- +1 +- +-")
                .containsPattern("1 +- +CANCELLED +- +PARENT +extras")
                .contains("step 2 by anna at " + NOON + ": refunded", "STUCK: A callback");
        assertThat(node.run("saga show -o json", ID).json("/steps/0/lastError")).isEqualTo("a\nb");
    }

    @Test
    void showsTheKeyTheReasonAndTheRowOfEachStepAsText() {
        node.respond("GET " + PATH, 200, saga("FINISHED", null));
        node.respond(LIST + "&key=a%26b", 200, new SagasView(List.of(summary("FINISHED", null)), null, List.of()));

        assertThat(node.run("sagas show", ID).expect(ExitCode.OK).out())
                .containsPattern("Key +ORDER\\\\u000a17")
                .containsPattern("Cause +EXCEPTION\\s+Reason +Sold out")
                .containsPattern("Row of step 1 +f{64}")
                .doesNotContain("Row of step 2");
        assertThat(node.run("sagas list --key a&b").expect(ExitCode.OK).out())
                .containsPattern("ORDER\\\\u000a17 +EXCEPTION");
    }

    @Test
    void sendsOnlyTheIdOfASagaThatIsNamedByItsUrl() {
        node.respond("GET " + PATH, 200, saga("FINISHED", null));

        node.run("sagas show", urlOf(0)).expect(ExitCode.OK);

        assertThat(node.requests).containsExactly("GET " + PATH, "GET /v1/resumptions");
    }

    @Test
    void rejectsInvalidArgumentsWithoutARequest() {
        node.run("sagas show", ID + "/cancel").expect(ExitCode.USAGE);
        node.run("sagas cancel", ID).expect(ExitCode.USAGE);
        node.run("sagas settle --reason r", ID).expect(ExitCode.USAGE);
        assertThat(node.run("sagas cancel --reason r", urlOf(2) + "?ParentLRA=x")
                        .expect(ExitCode.USAGE)
                        .err())
                .contains("nested saga 2. Name its top-level saga, " + ID);

        assertThat(node.requests).isEmpty();
    }

    @Test
    void listEncodesFiltersSkipsEmptyPagesAndExplainsEachCauseOnce() {
        String filters = "&attention=ANY&phase=ACTIVE&name=a%26b&olderThan=1m";
        SagaView.Summary held = summary("ACTIVE", "HELD");
        node.respond(LIST + filters, 200, new SagasView(List.of(), "second", List.of()));
        node.respond(LIST + "&cursor=second" + filters, 200, new SagasView(List.of(held, held), "third", List.of()));

        Run run = node.run("sagas list --attention --phase ACTIVE --name a&b --older-than 1m")
                .expect(ExitCode.OK);

        assertThat(run.out())
                .containsPattern(ID + " +CANCELLING +ACTIVE +" + NOON + " +HELD +2 +trip\\\\u000a%s")
                .containsOnlyOnce("HELD: The saga");
        assertThat(run.err()).contains("--cursor=third");
    }

    @Test
    void listIsDegradedIfALeaderDoesNotRespond() {
        node.respond(LIST, 200, new SagasView(List.of(), "more", List.of(3)));

        assertThat(node.run("sagas list").expect(ExitCode.DEGRADED).err()).contains("group 3 did not respond");
        assertThat(node.requests).hasSize(1);
    }

    @Test
    void listIsDegradedIfItGivesUpBeforeTheFirstMatch() {
        node.respond(LIST + "&cursor=more", 200, new SagasView(List.of(), "more", List.of()));

        assertThat(node.run("sagas list --cursor more")
                        .expect(ExitCode.DEGRADED)
                        .err())
                .contains("older ones may", "--cursor=more");
    }

    @ParameterizedTest
    @CsvSource({
        "cancel,  FINISHED, OK",
        "cancel,  ENDING,   PENDING",
        "cancel,  FAILED,   DEGRADED",
        "retry,   FAILED,   DEGRADED",
        "close,   FINISHED, OK",
        "release, ACTIVE,   OK"
    })
    void exitCodeOfAnInterventionFollowsFromThePhase(String action, String phase, ExitCode expected) {
        node.respond("POST " + PATH + "/" + action, 200, saga(phase, null));

        Run run = node.run("sagas " + action + " --by anna --reason lost -o json", ID);

        assertThat(run.expect(expected).json("/saga/phase")).isEqualTo(phase);
        assertThat(node.requests.getFirst())
                .endsWith("{\"step\":null,\"result\":null,\"by\":\"anna\",\"reason\":\"lost\"}");
    }

    @Test
    void settlementThatNeedsASecondOperatorIsPending() {
        node.respond("POST " + PATH + "/settle", 202, new ConfirmationView("anna", NOON));

        assertThat(node.run("sagas settle --step 2 --reason refunded", ID)
                        .expect(ExitCode.PENDING)
                        .out())
                .contains("A second operator", NOON);
        assertThat(node.requests.getFirst()).contains("\"step\":2");
    }

    @Test
    void reportsAConflictInTheWordsOfTheCoordinator() {
        node.respond(
                "POST " + PATH + "/retry",
                409,
                Map.of("type", "urn:assent:problem:saga-conflict", "detail", "The saga has no such step."));

        assertThat(node.run("sagas retry --step 9", ID)
                        .expect(ExitCode.REJECTED)
                        .err())
                .contains("The saga has no such step.");
        assertThat(node.requests.getFirst()).contains("\"step\":9");
    }
}
