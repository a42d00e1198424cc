package io.assent.trips;

import java.util.Map;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Reports how many of this service's steps belong to unfinished sagas, and how many trips it has yet to finish. */
@Component
@Endpoint(id = "pending")
class PendingEndpoint {

    private final JdbcClient jdbc;
    private final boolean isAgency;

    PendingEndpoint(JdbcClient jdbc, TripsProperties properties) {
        this.jdbc = jdbc;
        this.isAgency = properties.airline() != null;
    }

    @ReadOperation
    public Map<String, Long> pending() {
        return Map.of(
                "trips",
                isAgency ? count("select count(*) from assent_saga_key where due_at is not null") : 0L,
                "steps",
                count("select count(*) from assent_saga_step"));
    }

    private long count(String query) {
        return jdbc.sql(query).query(Long.class).single();
    }
}
