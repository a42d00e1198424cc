package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.LiveEvents;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests {@code GET /v1/events}, which streams transaction events as they occur. */
@SystemTest
@ApiTest
class LiveEventsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final FakeGroup group;
    private final Api api;
    private final LiveEvents live;

    LiveEventsTest(FakeGroup group, Api api, LiveEvents live) {
        this.group = group;
        this.api = api;
        this.live = live;
    }

    private HttpResponse<Stream<String>> watch(HttpClient client, String query)
            throws IOException, InterruptedException {
        URI url = URI.create(api.url() + "/v1/events" + query);
        return client.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofLines());
    }

    private TransactionId publish(Outcome outcome, Timeline.Event... events) {
        TransactionId id = group.issue();
        Transaction.State state =
                outcome == Outcome.COMMITTED ? Transaction.State.COMMITTED : Transaction.State.ABORTED;
        live.add(FakeGroup.transaction(id, state, outcome), List.of(events));
        return id;
    }

    @Test
    void streamsMatchingEventsOnlyWhileAClientIsSubscribed() throws Exception {
        try (HttpClient client = HttpClient.newHttpClient()) {
            assertThat(live.isHeard()).isFalse();
            HttpResponse<Stream<String>> answer = watch(client, "?outcome=ABORTED");
            try (Stream<String> lines = answer.body()) {
                Iterator<String> read =
                        lines.filter(line -> line.startsWith("data")).iterator();
                assertThat(answer.headers().firstValue("Content-Type").orElseThrow())
                        .startsWith("text/event-stream");
                assertThat(live.isHeard()).isTrue();

                publish(Outcome.COMMITTED, new Timeline.Event(1_769_860_800_000L, Timeline.Type.DECIDED, null, null));
                TransactionId id = publish(
                        Outcome.ABORTED,
                        new Timeline.Event(1_769_860_800_000L, Timeline.Type.VOTED, "bank-a", "NO"),
                        new Timeline.Event(1_769_860_800_001L, Timeline.Type.ABORTED, null, null));

                assertThat(read.next())
                        .startsWith("data: {\"transaction\":\"" + id + "\",")
                        .endsWith("\"at\":\"2026-01-31T12:00:00.000Z\",\"node\":\"n1\",\"type\":\"VOTED\","
                                + "\"branch\":\"bank-a\",\"detail\":\"NO\"}");
                assertThat(read.next()).contains("\"type\":\"ABORTED\"");
            }
        }
        await().atMost(TIMEOUT).until(() -> !live.isHeard());
    }

    @Test
    void rejectsFiltersThatOnlyASearchSupports() {
        for (String filter : List.of("attention=ANY", "olderThan=PT1S", "from=2026-01-31T12:00:00Z", "limit=5")) {
            assertThat(api.get("/v1/events?" + filter)
                            .expect(ProblemType.INVALID_REQUEST)
                            .text("/errors/0/message"))
                    .contains("is not a supported filter; use one of state, outcome");
        }
    }

    @Test
    void rejectsSubscribersAboveTheLimit() throws Exception {
        try (HttpClient client = HttpClient.newHttpClient()) {
            for (int i = 0; i < 16; i++) {
                assertThat(watch(client, "").statusCode()).isEqualTo(200);
            }

            api.get("/v1/events").expect(ProblemType.OVERLOADED);
            client.shutdownNow();
        }
        await().atMost(TIMEOUT).until(() -> !live.isHeard());
    }
}
