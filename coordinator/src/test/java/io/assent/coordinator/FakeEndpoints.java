package io.assent.coordinator;

import io.assent.coordinator.leader.Endpoints;
import java.util.List;

/** Reports the participant endpoints that a test has set. */
final class FakeEndpoints implements Endpoints {

    private volatile List<Endpoint> all = List.of();

    void set(Endpoint... endpoints) {
        all = List.of(endpoints);
    }

    @Override
    public List<Endpoint> endpoints() {
        return all;
    }
}
