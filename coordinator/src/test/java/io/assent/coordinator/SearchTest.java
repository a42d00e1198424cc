package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Endpoints.Breaker;
import io.assent.coordinator.leader.Endpoints.Endpoint;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Situation.Waits;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.micrometer.metrics.test.autoconfigure.AutoConfigureMetrics;

/** Tests {@code GET /v1/transactions} and {@code GET /v1/participants}, which help to find stuck transactions. */
@ApiTest
@AutoConfigureMetrics
@SystemTest
class SearchTest {

    private static final String URL = "http://127.0.0.1:8091/assent/v1/branches";
    private static final String REFUSED = "Its endpoint " + URL + " refused the connection (12 tries).";

    private final FakeGroup group;
    private final FakeEndpoints endpoints;
    private final Api api;
    private TransactionId id;

    SearchTest(FakeGroup group, FakeEndpoints endpoints, Api api) {
        this.group = group;
        this.endpoints = endpoints;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
    }

    private static List<String> ids(Api.Reply reply) {
        return StreamSupport.stream(reply.body().path("transactions").spliterator(), false)
                .map(found -> found.path("id").asString())
                .toList();
    }

    /** Adds a preparing transaction that has waited for its only vote since 1970. */
    private void givenStuckTransaction() {
        endpoints.set(new Endpoint(URL, 3, true, REFUSED, Breaker.OPEN));
        Transaction transaction =
                FakeGroup.transaction(id, Transaction.State.PREPARING, null, null, List.of(FakeGroup.branch("bank-a")));
        group.addOpen(new Situation(transaction, Waits.VOTES, 1, List.of(), List.of()));
    }

    @Test
    void listsAStuckTransactionWithCauseAndRemedy() {
        givenStuckTransaction();

        Api.Reply reply = api.get("/v1/transactions?attention=ANY").expect(200);

        assertThat(ids(reply)).containsExactly(id.toString());
        assertThat(reply.text("/transactions/0/state")).isEqualTo("PREPARING");
        assertThat(reply.text("/transactions/0/labels/order")).isEqualTo("17");
        assertThat(reply.text("/transactions/0/age")).startsWith("PT");
        assertThat(reply.text("/transactions/0/attention/code")).isEqualTo("WAITS_FOR_VOTE");
        assertThat(reply.text("/transactions/0/attention/since")).isEqualTo("1970-01-01T00:00:00.001Z");
        assertThat(reply.text("/transactions/0/attention/branch")).isEqualTo("bank-a");
        assertThat(reply.text("/transactions/0/attention/message")).contains(REFUSED);
        assertThat(reply.text("/transactions/0/attention/remedy")).contains(URL);
        assertThat(reply.body().path("next").isNull()).isTrue();
        assertThat(reply.body().path("missing")).isEmpty();
    }

    @Test
    void searchResultContainsAllFieldsOfASingleRead() {
        Transaction transaction = FakeGroup.transaction(id, Transaction.State.ACTIVE, null);
        group.putTransaction(transaction);
        group.addOpen(new Situation(transaction, Waits.NOBODY, 1, List.of(), List.of()));

        var found = api.get("/v1/transactions").expect(200).body().at("/transactions/0");

        var read = api.get("/v1/transactions/" + id).expect(200).body();
        assertThat(found.propertyNames()).containsAll(read.propertyNames()).hasSize(read.size() + 2);
        read.properties()
                .forEach(field -> assertThat(found.path(field.getKey())).isEqualTo(field.getValue()));
        assertThat(found.path("attention").isNull()).isTrue();
    }

    @Test
    void returnsCsvWhenTheClientAcceptsCsv() {
        group.addEnded(FakeGroup.transaction(id, Transaction.State.COMMITTED, Outcome.COMMITTED));

        Api.Reply reply =
                api.get("/v1/transactions?name=transfer", "Accept", "text/csv").expect(200);

        assertThat(reply.header("Content-Type")).contains("text/csv;charset=UTF-8");
        assertThat(reply.response().body().lines())
                .hasSize(2)
                .last()
                .asString()
                .startsWith(id + ",transfer,COMMITTED,COMMITTED,,shop,order:17,TWO_PHASE,2026-01-31T12:00:00.123Z,");
        api.get("/v1/transactions?nam=x", "Accept", "text/csv").expect(ProblemType.INVALID_REQUEST);
    }

    @Test
    void cursorPagesThroughAllResultsNewestFirst() {
        List<String> all = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            TransactionId ended = group.issue();
            group.addEnded(FakeGroup.transaction(ended, Transaction.State.COMMITTED, Outcome.COMMITTED));
            all.add(ended.toString());
        }
        List<String> seen = new ArrayList<>();
        String cursor = "";
        do {
            Api.Reply page = api.get("/v1/transactions?state=COMMITTED&limit=2&cursor=" + cursor)
                    .expect(200);
            seen.addAll(ids(page));
            cursor = page.body().path("next").isNull() ? "" : page.text("/next");
        } while (!cursor.isEmpty());

        assertThat(seen).isEqualTo(all.reversed());
    }

    @Test
    void rejectsInvalidFiltersAndListsTheValidValues() {
        Api.Reply reply = api.get("/v1/transactions?state=DONE&particpant=bank-a&limit=1000")
                .expect(ProblemType.INVALID_REQUEST);

        assertThat(reply.fields()).containsExactlyInAnyOrder("state", "particpant", "limit");
        assertThat(reply.response().body()).contains("ACTIVE, PREPARING,", "participant", "between 1 and 500");
    }

    @Test
    void returns429AboveTheLimitOfConcurrentSearches() throws InterruptedException {
        CountDownLatch searching = new CountDownLatch(4);
        CompletableFuture<Void> unblock = new CompletableFuture<>();
        group.beforeScan(() -> {
            searching.countDown();
            unblock.join();
        });
        List<CompletableFuture<Api.Reply>> searches = IntStream.range(0, 4)
                .mapToObj(any ->
                        CompletableFuture.supplyAsync(() -> api.get("/v1/transactions"), Thread::startVirtualThread))
                .toList();
        searching.await();

        api.get("/v1/transactions").expect(ProblemType.OVERLOADED);
        api.get("/v1/participants").expect(ProblemType.OVERLOADED);

        unblock.complete(null);
        assertThat(searches).allSatisfy(search -> search.join().expect(200));
    }

    @Test
    void withoutALeaderReturnsLoggedTransactionsAndMarksTheResultIncomplete() {
        Member member = Member.of("bank-a", URL).withVote(Vote.YES);
        group.apply(new LogRecord.Decided(id, List.of(member), 1), FakeGroup.TERM);
        group.loseLeader();

        Api.Reply reply = api.get("/v1/transactions").expect(200);

        assertThat(ids(reply)).containsExactly(id.toString());
        assertThat(reply.text("/transactions/0/attention/code")).isEqualTo("NO_QUORUM");
        assertThat(reply.text("/missing/0/node")).isEqualTo("n1");
        assertThat(reply.text("/missing/0/reason")).contains("No leader was found for group 0");
    }

    @Test
    void listsEachEndpointWithItsStateAndOldestPendingBranch() {
        givenStuckTransaction();

        Api.Reply reply = api.get("/v1/participants").expect(200);

        assertThat(reply.body().path("participants")).hasSize(1);
        assertThat(reply.text("/participants/0/endpoint")).isEqualTo(URL);
        assertThat(reply.text("/participants/0/participants/0")).isEqualTo("bank-a");
        assertThat(reply.text("/participants/0/state")).isEqualTo("DOWN");
        assertThat(reply.body().at("/participants/0/waiting").asInt()).isEqualTo(3);
        assertThat(reply.text("/participants/0/lastError")).isEqualTo(REFUSED);
        assertThat(reply.text("/participants/0/breaker")).isEqualTo("OPEN");
        assertThat(reply.text("/participants/0/oldest/transaction")).isEqualTo(id.toString());
        assertThat(reply.text("/participants/0/oldest/branch")).isEqualTo("bank-a");
    }

    @Test
    void listsAnEndpointThatReceivesNoMessagesOnlyWhileItsTransactionIsRecent() {
        Transaction old = FakeGroup.transaction(
                id, Transaction.State.COMMITTED, Outcome.COMMITTED, null, List.of(FakeGroup.branch("gone")));
        long now = System.currentTimeMillis();
        group.addEnded(old);
        group.addEnded(new Transaction(
                group.issue(),
                old.state(),
                old.outcome(),
                null,
                List.of(),
                List.of(FakeGroup.branch("inline")),
                old.description(),
                old.term(),
                now,
                now,
                now,
                now));

        Api.Reply reply = api.get("/v1/participants").expect(200);

        assertThat(reply.body().at("/participants/0/participants")).hasToString("[\"inline\"]");
        assertThat(reply.text("/participants/0/state")).isEqualTo("UNKNOWN");
        assertThat(reply.body().at("/participants/0/oldest").isNull()).isTrue();
    }

    private String scraped() {
        return api.get("/actuator/prometheus").expect(200).response().body();
    }

    @Test
    void metricsCountStuckTransactionsByAttentionCode() {
        givenStuckTransaction();

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(scraped())
                        .contains("assent_attention{code=\"waits_for_vote\",group=\"0\"} 1.0")
                        .contains("assent_attention{code=\"heuristic\",group=\"0\"} 0.0")
                        .doesNotContain("assent_indoubt_age_seconds{group=\"0\"} 0.0"));
    }

    @Test
    void inDoubtAgeIgnoresActiveTransactionsAndHeuristicOutcomes() {
        group.apply(new LogRecord.Enrolled(id, null, 1, 30_001, "key", "digest"), FakeGroup.TERM);
        TransactionId committed = group.issue();
        Member member = Member.of("bank-a", URL).withVote(Vote.YES);
        group.apply(new LogRecord.Decided(committed, List.of(member), 1), FakeGroup.TERM);
        group.apply(new LogRecord.HeuristicReported(committed, "bank-a", HeuristicKind.ROLLBACK), FakeGroup.TERM);

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(scraped())
                        .contains("assent_attention{code=\"heuristic\",group=\"0\"} 1.0")
                        .contains("assent_indoubt_age_seconds{group=\"0\"} 0.0"));
    }
}
