package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/actions}. */
@ApiTest
class ActionReportsTest {

    private static final String PATH = "/v1/actions";

    private final FakeGroup group;
    private final Api api;

    ActionReportsTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    /** Other tests share the coordinator, and may have left reports. */
    @BeforeEach
    void clearReports() {
        api.get(PATH)
                .expect(200)
                .body()
                .findValuesAsString("participant")
                .forEach(participant -> send(participant).expect(200));
    }

    private Api.Reply send(String participant, String... actions) {
        return api.post(PATH, "{'participant':'" + participant + "','actions':[" + String.join(",", actions) + "]}");
    }

    private String action(String id, long ageMillis) {
        return "{'transaction':'" + group.issue() + "','id':'" + id + "','handler':'payment','step':'CANCEL',"
                + "'ageMillis':" + ageMillis + "}";
    }

    private List<String> listedIds() {
        return api.get(PATH).expect(200).body().findValuesAsString("id");
    }

    @Test
    void reportReplacesOrClearsOnlyThatOfTheSameParticipant() {
        send("a", action("replaced", 1)).expect(200);
        send("b", action("other", 1)).expect(200);
        send("a", action("young", 1), action("old", Duration.ofDays(400).toMillis()))
                .expect(200);
        assertThat(listedIds()).containsExactly("old", "young", "other");

        send("a").expect(200);
        assertThat(listedIds()).containsExactly("other");
    }

    @Test
    void rejectsAnInvalidReportAndNamesEveryInvalidField() {
        String invalid =
                "{'transaction':'x','id':'%s','handler':'%s','step':'x','attempts':-1,'ageMillis':-1,'lastError':'%s'}"
                        .formatted("x".repeat(65), "x".repeat(201), "x".repeat(501));

        api.post(PATH, "").expect(ProblemType.INVALID_REQUEST);
        assertThat(api.post(PATH, "{'total':-1,'failed':1}")
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("participant", "total", "failed");
        assertThat(send("a", "{}", "null").expect(ProblemType.INVALID_REQUEST).fields())
                .containsExactly(
                        "actions[0].transaction",
                        "actions[0].id",
                        "actions[0].handler",
                        "actions[0].step",
                        "actions[1]");
        assertThat(send("a", invalid).expect(ProblemType.INVALID_REQUEST).fields())
                .map(field -> field.replace("actions[0].", ""))
                .containsExactly("transaction", "id", "handler", "step", "attempts", "ageMillis", "lastError");
    }

    @Test
    void rejectsAReportWithMoreThan100Actions() {
        String hundred = String.join(",", Collections.nCopies(100, action("1", 1)));

        send("a", hundred).expect(200);
        send("a", hundred, action("2", 1)).expect(ProblemType.TOO_LARGE);
    }

    @Test
    void fullTableRejectsOnlyNewParticipantsAndLists1000Actions() {
        String eleven = String.join(",", Collections.nCopies(11, action("1", 1)));
        IntStream.range(0, 100).forEach(i -> send("shop-" + i, eleven).expect(200));

        send("new", eleven).expect(ProblemType.OVERLOADED);
        send("shop-0", eleven).expect(200);
        assertThat(listedIds()).hasSize(1_000);
        clearReports();
    }

    @Test
    void returns503WithoutALeader() {
        group.loseLeader();

        send("a").expect(ProblemType.NO_QUORUM);
        api.get(PATH).expect(ProblemType.NO_QUORUM);
    }
}
