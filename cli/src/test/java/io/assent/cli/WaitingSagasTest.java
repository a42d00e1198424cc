package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ResumptionsView;
import io.assent.protocol.api.ResumptionsView.Report;
import io.assent.protocol.api.ResumptionsView.Saga;
import io.assent.protocol.api.SagasView;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the commands show sagas that wait to be resumed, against a scripted node. */
class WaitingSagasTest {

    private static final String ROUTE = "GET /v1/resumptions";
    private static final String WAITING = "0a".repeat(22);
    private static final String BLOCKED = "0b".repeat(22);
    private static final String OVERDUE = "0c".repeat(22);
    private static final Report HOTEL = new Report(
            "hotel",
            5_000,
            false,
            List.of(
                    new Saga(WAITING, "stay", false, 95_000L, "Connection\nrefused"),
                    new Saga(OVERDUE, "stay", false, 1_000L, null)));
    private static final Report SHOP =
            new Report("shop", 0, true, List.of(new Saga(BLOCKED, "trip\n", true, null, "No method")));
    private static final String FINDING = "At least 1 saga cannot be resumed at shop. Run \"assent sagas waiting\".";

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    /** The coordinators have the waiting saga, have forgotten the blocked one, and know of no problem. */
    @BeforeEach
    void scriptOtherRoutes() {
        node.respond(Responses.CLUSTER, 200, Responses.cluster(node.url(), "LEADER"));
        node.respond("GET /v1/sagas?limit=50&attention=ANY", 200, new SagasView(List.of(), null, List.of()));
        node.respond(
                "GET /v1/sagas/" + WAITING,
                200,
                Map.of("saga", Map.of("id", WAITING, "stepCount", 0), "steps", List.of(), "nested", List.of()));
        node.respond(
                "GET /v1/sagas/" + BLOCKED,
                404,
                Map.of("type", "urn:assent:problem:saga-not-found", "detail", "The saga is unknown."));
    }

    private void report(Report... reports) {
        node.respond(ROUTE, 200, new ResumptionsView(List.of(reports)));
    }

    @Test
    void cancelWarnsIfTheCallMayWaitUnderAnotherId() {
        report(HOTEL);
        Map<String, Object> saga =
                Map.of("id", BLOCKED, "name", "stay", "phase", "FINISHED", "cancelCause", "EXCEPTION", "stepCount", 0);
        node.respond(
                "POST /v1/sagas/" + BLOCKED + "/cancel",
                200,
                Map.of("saga", saga, "steps", List.of(), "nested", List.of()));

        assertThat(node.run("sagas cancel --by anna --reason r", BLOCKED)
                        .expect(ExitCode.DEGRADED)
                        .err())
                .contains("may now wait under another ID");
    }

    @Test
    void waitingListsEachSagaWithTheRemainingTimeAndExplainsBlockedOnes() {
        report(HOTEL, SHOP);

        assertThat(node.run("sagas waiting").expect(ExitCode.OK).out())
                .containsPattern(WAITING + " +stay +hotel +waits, next attempt in 1m30s +5s ago +Connection refused")
                .containsPattern(OVERDUE + " +stay +hotel +waits, next attempt due now")
                .containsPattern(BLOCKED + " +trip\\\\u000a +shop +cannot be resumed +0s ago +No method")
                .contains("repeat the call", "Further sagas are not listed.");
        assertThat(node.run("sagas waiting -o json").json("/reports/1/sagas/0/id"))
                .isEqualTo(BLOCKED);
    }

    @Test
    void showMentionsOnlyItsOwnSagaEvenIfThatIsForgotten() {
        report(HOTEL, SHOP);

        assertThat(node.run("sagas show", WAITING).expect(ExitCode.OK).out())
                .contains("waits, next attempt in 1m30s")
                .doesNotContain(OVERDUE, "cannot be resumed");
        assertThat(node.run("sagas show", BLOCKED).expect(ExitCode.REJECTED).err())
                .contains("cannot be resumed", "repeat the call", "The saga is unknown.");
    }

    @Test
    void statusAndListPointOnlyToBlockedSagasWithoutChangingTheExitCode() {
        report(HOTEL);
        assertThat(node.run("status").expect(ExitCode.OK).out()).contains("The cluster is healthy.");

        report(HOTEL, SHOP);
        assertThat(node.run("status -o json").expect(ExitCode.OK).json("/attention/0"))
                .isEqualTo(FINDING);
        assertThat(node.run("sagas list --attention").expect(ExitCode.OK).out())
                .contains(FINDING)
                .doesNotContain("hotel");
    }

    @Test
    void commandsSucceedAgainstAReleaseWithoutTheRoute() {
        assertThat(node.run("status").expect(ExitCode.OK).out()).contains("The cluster is healthy.");
        assertThat(node.run("sagas show", WAITING).expect(ExitCode.OK).err()).isEmpty();
        assertThat(node.run("sagas list --attention").expect(ExitCode.OK).err()).isEmpty();
        assertThat(node.run("sagas waiting").expect(ExitCode.OK).err()).contains("upgrade the coordinators");
    }

    @Test
    void commandsSaySoIfTheReportsCannotBeFetched() {
        node.respond(ROUTE, 500, Map.of());
        String warning = "wait to be resumed could not be checked";

        assertThat(node.run("status").expect(ExitCode.OK).out()).contains(warning);
        assertThat(node.run("sagas show", WAITING).expect(ExitCode.OK).err()).contains(warning);
        assertThat(node.run("sagas list --attention").expect(ExitCode.DEGRADED).err())
                .contains(warning);
        node.run("sagas waiting").expect(ExitCode.UNAVAILABLE);
    }
}
