package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ProblemType;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/resumptions}. {@link ActionReportsTest} covers the limits of the table that both routes use. */
@ApiTest
class ResumptionReportsTest {

    private static final String PATH = "/v1/resumptions";
    private static final String ID = "0a".repeat(22);

    private final Api api;

    ResumptionReportsTest(Api api) {
        this.api = api;
    }

    /** Other tests share the coordinator. */
    @BeforeEach
    @AfterEach
    void clearReports() {
        listed("participant").forEach(participant -> send(participant).expect(200));
    }

    private Api.Reply send(String participant, String... sagas) {
        return api.post(PATH, "{'participant':'" + participant + "','sagas':[" + String.join(",", sagas) + "]}");
    }

    private static String saga(String name, boolean blocked) {
        return "{'id':'" + ID + "','name':'" + name + "','blocked':" + blocked + "}";
    }

    private static String waiting(int count) {
        return String.join(",", Collections.nCopies(count, saga("waiting", false)));
    }

    private List<String> listed(String field) {
        return api.get(PATH).expect(200).body().findValuesAsString(field);
    }

    @Test
    void reportReplacesOrClearsOnlyThatOfTheSameParticipant() {
        assertThat(send("a", saga("replaced", false)).expect(200).text("/retentionMillis"))
                .isEqualTo("600000");
        send("b", saga("other", false)).expect(200);
        send("a", saga("waiting", false), saga("blocked", true)).expect(200);
        assertThat(listed("name")).containsExactly("blocked", "waiting", "other");

        api.post(PATH, "{'participant':'a'}").expect(200);
        assertThat(listed("participant")).containsExactly("b");
    }

    @Test
    void removesTheSecretOfASagaFromItsIdAndFromTheError() {
        String segment = ID + "-0-" + "e".repeat(32);
        String error = "PUT /" + segment + "/close failed, and so did /" + segment.substring(0, segment.length() - 1);

        send("a", "{'id':'" + segment + "','name':'trip','lastError':'" + error + "'}")
                .expect(200);

        assertThat(listed("id")).containsExactly(ID);
        assertThat(listed("lastError")).containsExactly("PUT /" + ID + "/close failed, and so did /" + ID);
    }

    @Test
    void listsAnOverdueAttemptAsDueNow() {
        String saga = "{'id':'" + ID + "','name':'trip','dueInMillis':%d}";

        send("a", saga.formatted(-5), saga.formatted(7_000)).expect(200);

        assertThat(listed("dueInMillis")).containsExactly("0", "7000");
    }

    @Test
    void rejectsAnInvalidReportAndNamesEveryInvalidField() {
        String invalid =
                "{'id':'%s/cancel','name':'%s','lastError':'%s'}".formatted(ID, "x".repeat(129), "x".repeat(501));

        api.post(PATH, "").expect(ProblemType.INVALID_REQUEST);
        assertThat(send("", "{}", "null", invalid)
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly(
                        "participant",
                        "sagas[0].id",
                        "sagas[0].name",
                        "sagas[1]",
                        "sagas[2].id",
                        "sagas[2].name",
                        "sagas[2].lastError");
        send("a", waiting(101)).expect(ProblemType.TOO_LARGE);
    }

    @Test
    void reportIsTruncatedIfItSaysSoOrExceedsItsShareAndKeepsItsBlockedSagas() {
        send("a", waiting(99), saga("blocked", true)).expect(200);
        api.post(PATH, "{'participant':'b','truncated':true,'sagas':[" + waiting(1) + "]}")
                .expect(200);
        assertThat(listed("truncated")).containsExactly("false", "true");

        IntStream.range(0, 9).forEach(i -> send("shop-" + i, waiting(1)).expect(200));

        assertThat(listed("truncated")).startsWith("true", "true", "false");
        assertThat(listed("name")).hasSize(1_000 / 11 + 10).contains("blocked");
    }
}
