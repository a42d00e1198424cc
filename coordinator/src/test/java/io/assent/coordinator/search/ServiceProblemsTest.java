package io.assent.coordinator.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.activity.RecentOutcomes;
import io.assent.coordinator.rest.ExpiredLookups.Lookups;
import io.assent.coordinator.search.ParticipantsController.NodeObservations;
import io.assent.protocol.api.ParticipantsView;
import io.assent.protocol.api.ParticipantsView.Endpoint;
import io.assent.protocol.api.ParticipantsView.Problem;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which problems of services follow from the observations of several nodes. */
class ServiceProblemsTest {

    private static Endpoint endpoint(String url, String state, String... participants) {
        return new Endpoint(url, List.of(participants), state, 0, null, "CLOSED", "n1", null);
    }

    private static NodeObservations aborts(long committed, String cause, long count, Endpoint... endpoints) {
        return new NodeObservations(List.of(endpoints), new RecentOutcomes(committed, Map.of(cause, count)), List.of());
    }

    private static NodeObservations lookups(Lookups... lookups) {
        return new NodeObservations(List.of(), RecentOutcomes.NONE, List.of(lookups));
    }

    private static ParticipantsView combine(NodeObservations... nodes) {
        return ParticipantsController.combine(List.of(nodes), List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "stock: no response, 3, 1000, 1",
        "stock: UNREACHABLE, 3, 1000, 1",
        "stock: 503, 3, 1000, 1",
        "stock: 503, 2, 0, 0",
        "stock: 409, 9, 0, 0",
        "stock: 409, 10, 9, 1",
        "stock: 409, 500, 500, 0",
        "OPERATOR, 500, 0, 0"
    })
    void reportsAFewAbortsOfAnOutageButOtherAbortsOnlyIfTheyOutnumberTheCommits(
            String cause, long aborted, long committed, int problems) {
        assertThat(combine(aborts(committed, cause, aborted)).problems())
                .hasSize(problems)
                .allMatch(problem -> problem.title().equals("stock makes transactions abort"));
    }

    @Test
    void namesTheParticipantAtAnAddressSumsAllNodesAndNoLongerShowsItAsUp() {
        ParticipantsView view = combine(
                aborts(1, "b:80: no response", 2, endpoint("http://b:80/assent", "UP", "bank-b")),
                aborts(4, "bank-b: UNREACHABLE", 1, endpoint("http://b:8080/assent", "UP", "other")),
                new NodeObservations(List.of(), null, null));

        assertThat(view.problems())
                .extracting(Problem::message)
                .containsExactly("In the last minute, 3 transactions aborted because of bank-b, and the cluster"
                        + " committed 5. Most frequent: \"b:80: no response\" (2), \"bank-b: UNREACHABLE\" (1).");
        assertThat(view.participants())
                .extracting(endpoint -> endpoint.participants() + " " + endpoint.state())
                .containsExactly("[other] UP", "[bank-b] UNKNOWN");
    }

    @Test
    void namesOnlyTheAddressIfSeveralParticipantsShareIt() {
        Endpoint first = endpoint("http://gateway/a/assent", "UP", "a");
        Endpoint second = endpoint("http://gateway/b/assent", "UP", "b");

        assertThat(combine(aborts(0, "gateway: 502", 3, first, second)).problems())
                .extracting(Problem::service)
                .containsExactly("gateway");
    }

    @Test
    void reportsLocksOnlyForABranchThatWasLookedUpRepeatedlyAtAnyNodes() {
        ParticipantsView view = combine(
                lookups(new Lookups("bank-a", "t1", 1, 31_000), new Lookups("shop", "t1", 1, 0)),
                lookups(new Lookups("bank-a", "t1", 1, 2_000), new Lookups("shop", "t2", 1, 0)));

        assertThat(view.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.title()).startsWith("bank-a holds locks");
            assertThat(problem.message()).contains("at least 1 transaction, most recently t1, 2 s ago");
        });
    }

    @Test
    void listsAtMostFiftyProblemsWithTheMostSeriousFirst() {
        Endpoint[] down = IntStream.range(0, 60)
                .mapToObj(i -> endpoint("http://s" + i + "/assent", "DOWN", "s" + i))
                .toArray(Endpoint[]::new);

        assertThat(combine(aborts(0, "b: 500", 3, down), lookups(new Lookups("a", "t1", 2, 0)))
                        .problems())
                .hasSize(50)
                .extracting(Problem::code)
                .startsWith("HOLDS_LOCKS", "CAUSES_ABORTS", "ENDPOINT_DOWN");
    }
}
