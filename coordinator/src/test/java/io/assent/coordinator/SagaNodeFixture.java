package io.assent.coordinator;

import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.AutoClose;
import org.springframework.boot.test.context.SpringBootTest;

/** Runs one real node with sagas and an adjustable clock for each test class, and a participant for each test. */
@SpringBootTest(
        classes = CoordinatorApplication.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "assent.lra.url=http://127.0.0.1:0/lra-coordinator",
            "assent.delivery.connect-timeout=30s",
            "assent.delivery.request-timeout=5m",
            "assent.raft.election.step-down-wait=1h"
        })
abstract class SagaNodeFixture extends NodeFixture {

    final Lra lra;
    final MeterRegistry meters;

    @AutoClose
    final LraParticipant shop = new LraParticipant();

    SagaNodeFixture(int port, MeterRegistry meters) {
        super(port);
        this.lra = new Lra(api);
        this.meters = meters;
    }
}
