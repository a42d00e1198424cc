package io.assent.trips;

import java.util.Map;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Reports how many of this service's steps belong to sagas that have not finished. */
@Component
@Endpoint(id = "pending")
class PendingEndpoint {

    private final JdbcClient jdbc;

    PendingEndpoint(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @ReadOperation
    public Map<String, Long> pending() {
        return Map.of(
                "steps",
                jdbc.sql("select count(*) from assent_saga_step")
                        .query(Long.class)
                        .single());
    }
}
