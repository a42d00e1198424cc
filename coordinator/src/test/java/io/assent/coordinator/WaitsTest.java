package io.assent.coordinator;

import static io.assent.coordinator.WaitReports.lockWait;
import static io.assent.coordinator.WaitReports.report;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.WaitReport;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/waits}. Reports expire on a stalled machine, so the tests repeat them as a participant does. */
@ApiTest
class WaitsTest {

    private static final String PATH = "/v1/waits";

    private final FakeGroup group;
    private final Api api;
    private final Counter deadlocks;
    private final Set<String> reporters = new TreeSet<>();

    WaitsTest(FakeGroup group, Api api, MeterRegistry meters) {
        this.group = group;
        this.api = api;
        deadlocks = meters.get("assent.deadlocks").counter();
    }

    @AfterEach
    void withdrawReports() {
        reporters.forEach(participant -> api.post(PATH, report(participant)).expect(200));
    }

    private Api.Reply send(String participant, String... branches) {
        reporters.add(participant);
        return api.post(PATH, report(participant, branches));
    }

    private static void repeatUntil(ThrowingRunnable assertion) {
        await().pollInterval(Duration.ofMillis(2)).atMost(Duration.ofMinutes(2)).untilAsserted(assertion);
    }

    private String branchOfSize(int size) {
        return IntStream.range(1, size)
                .mapToObj(i -> "'" + i + "'")
                .collect(Collectors.joining(",", "{'transaction':'" + group.issue() + "','blockingSessions':[", "]}"));
    }

    @Test
    @Tag("P13")
    void namesTheVictimToItsParticipantAndAbortsNothing() {
        String older = group.issue().toString();
        String younger = group.issue().toString();
        double before = deadlocks.count();

        repeatUntil(() -> {
            assertThat(send("a", lockWait(older, 60_000, younger))
                            .expect(200)
                            .body()
                            .path("victims"))
                    .isEmpty();
            Api.Reply reply = send("b", lockWait(younger, 200, older)).expect(200);
            assertThat(reply.text("/victims/0/transaction")).isEqualTo(younger);
            assertThat(reply.text("/victims/0/cycle"))
                    .contains("waits at b for a lock of " + older.substring(0, 29))
                    .doesNotContain(older);
        });

        assertThat(deadlocks.count()).isGreaterThan(before);
        assertThat(group.requests()).isEmpty();
        Api.Reply listed = api.get(PATH).expect(200);
        assertThat(listed.text("/deadlocks/0/at")).endsWith("Z");
        assertThat(listed.text("/deadlocks/0/victim")).isEqualTo(younger);
        assertThat(listed.text("/deadlocks/0/cycle/1/participant")).isEqualTo("a");
        assertThat(listed.text("/deadlocks/0/cycle/1/blockers/0")).isEqualTo(younger);
    }

    @Test
    void listsTheOldest500WaitsAndTheLast100Deadlocks() {
        List<String> ids =
                Stream.generate(() -> group.issue().toString()).limit(502).toList();
        String[] pairs = IntStream.range(0, ids.size())
                .mapToObj(i -> lockWait(ids.get(i), 60_000 + i, ids.get(i ^ 1)))
                .toArray(String[]::new);

        repeatUntil(() -> {
            send("a", pairs).expect(200);
            Api.Reply listed = api.get(PATH).expect(200);
            assertThat(listed.body().path("deadlocks").size()).isEqualTo(100);
            assertThat(listed.body().path("waits").size()).isEqualTo(500);
            assertThat(listed.body().path("total").asInt()).isGreaterThanOrEqualTo(502);
            assertThat(listed.text("/waits/0/transaction")).isEqualTo(ids.getLast());
        });
    }

    @Test
    void aReportWithoutBranchesWithdrawsThePreviousOne() {
        String id = group.issue().toString();
        send("a", "{'transaction':'" + id + "','waitsFor':'connection'}").expect(200);

        api.post(PATH, "{'participant':'a','instance':'one'}").expect(200);

        assertThat(api.get(PATH).expect(200).response().body()).doesNotContain(id);
    }

    @Test
    void rejectsAnInvalidReportAndNamesEveryInvalidField() {
        String tooLong = "'" + "x".repeat(65) + "'";
        String branch = "{'session':" + tooLong + ",'ageMillis':-1,'waitsFor':'x','blockingTransactions':['x'],"
                + "'blockingSessions':[null," + tooLong + "]}";

        api.post(PATH, "").expect(ProblemType.INVALID_REQUEST);
        for (String body : List.of("{}", "{'participant':'a b','instance':" + tooLong + "}")) {
            assertThat(api.post(PATH, body).expect(ProblemType.INVALID_REQUEST).fields())
                    .containsExactly("participant", "instance");
        }
        assertThat(send("a", branch, "null").expect(ProblemType.INVALID_REQUEST).fields())
                .containsExactly(
                        "branches[0].transaction",
                        "branches[0].session",
                        "branches[0].ageMillis",
                        "branches[0].waitsFor",
                        "branches[0].blockingTransactions[0]",
                        "branches[0].blockingSessions[0]",
                        "branches[0].blockingSessions[1]",
                        "branches[1]");
    }

    @Test
    void rejectsAReportAboveTheSizeLimit() {
        send("a", branchOfSize(WaitReport.MAX_SIZE)).expect(200);
        send("a", branchOfSize(WaitReport.MAX_SIZE + 1)).expect(ProblemType.TOO_LARGE);
    }

    @Test
    void returns429WhenTheTableIsFull() {
        String branch = branchOfSize(WaitReport.MAX_SIZE);

        repeatUntil(() -> send("bank-" + reporters.size(), branch).expect(ProblemType.OVERLOADED));
    }

    @Test
    void returns503WithoutALeader() {
        group.loseLeader();

        api.post(PATH, report("a")).expect(ProblemType.NO_QUORUM);
        api.get(PATH).expect(ProblemType.NO_QUORUM);
    }
}
