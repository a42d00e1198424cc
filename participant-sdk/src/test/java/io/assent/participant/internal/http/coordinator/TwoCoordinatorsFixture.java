package io.assent.participant.internal.http.coordinator;

import io.assent.participant.Deadline;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.api.BeginRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/** Adds a second stub coordinator, and a client that knows both. */
abstract class TwoCoordinatorsFixture extends InitiatorFixture {

    static final BeginRequest BEGIN = new BeginRequest("TWO_PHASE", "PT20S", "test", null, null);

    final StubCoordinator second = StubCoordinator.succeeding();
    final RestCoordinatorClient both = client(List.of(coordinator.url(), second.url()));

    @AfterEach
    void stopSecond() {
        second.close();
    }

    static Deadline shortDeadline() {
        return Deadline.in(Duration.ofMillis(700));
    }

    static Deadline longDeadline() {
        return Deadline.in(Duration.ofSeconds(30));
    }
}
