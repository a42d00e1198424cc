package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Timeline;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@code GET /v1/transactions/{id}/events}, which returns the timeline of a transaction. */
@ApiTest
class EventsTest {

    private final FakeGroup group;
    private final Api api;

    EventsTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    private Api.Reply events(Object id) {
        return api.get("/v1/transactions/" + id + "/events");
    }

    @Test
    void returnsTheEventsRecordedByTheLeaderInOrder() {
        TransactionId id = group.issue();
        group.putTimeline(
                id,
                new Timeline(
                        List.of(
                                new Timeline.Event(1_769_860_800_000L, Timeline.Type.BEGUN, null, null),
                                new Timeline.Event(1_769_860_800_017L, Timeline.Type.VOTED, "bank-a", "YES")),
                        true));

        assertThat(events(id).expect(200).response().body())
                .isEqualTo("{\"events\":["
                        + "{\"at\":\"2026-01-31T12:00:00.000Z\",\"node\":\"n1\",\"type\":\"BEGUN\"},"
                        + "{\"at\":\"2026-01-31T12:00:00.017Z\",\"node\":\"n1\",\"type\":\"VOTED\","
                        + "\"branch\":\"bank-a\",\"detail\":\"YES\"}],\"complete\":true}");
    }

    @Test
    void returnsAnEmptyIncompleteTimelineIfNoEventsAreKnown() {
        TransactionId before = group.issue(FakeGroup.TERM - 1);

        assertThat(events(before).expect(200).response().body()).isEqualTo("{\"events\":[],\"complete\":false}");
    }

    @Test
    void returnsExpiredForAnExpiredTransactionAndNotFoundForANeverIssuedId() {
        TransactionId future = TransactionId.issue(
                new TransactionId.Birth(0, FakeGroup.INCARNATION, FakeGroup.TERM, 1_000_000),
                Protocol.TWO_PHASE,
                1,
                FakeGroup.KEY);
        TransactionId other = TransactionId.issue(
                new TransactionId.Birth(0, FakeGroup.INCARNATION + 1, FakeGroup.TERM, 1),
                Protocol.TWO_PHASE,
                1,
                FakeGroup.KEY);

        events(future).expect(ProblemType.NOT_FOUND);
        events(other).expect(ProblemType.EXPIRED);
        events("x").expect(ProblemType.MALFORMED_ID);
    }
}
