package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Tests that the events of a tenant are stored where resubmission finds them. */
@SystemTest
class EventTenantTest {

    static class SchemaByTenant {

        @Bean
        DataSource dataSource() {
            return new Selecting();
        }
    }

    static class Selecting extends DelegatingDataSource implements AutoCloseable {

        private final Runnable closePool;

        Selecting() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(RunningService.newH2Database());
            setTargetDataSource(pool);
            closePool = pool::close;
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setSchema(Objects.requireNonNullElse(Tenant.current(), "PUBLIC"));
            return connection;
        }

        @Override
        public void close() {
            closePool.run();
        }
    }

    private static RunningService start(String setting) {
        RunningService service = new RunningService(
                List.of(SchemaByTenant.class, EventPublicationTest.Listener.class, Tenant.class),
                "test.libraries=org.springframework.modulith",
                setting);
        service.shop().execute("CREATE SCHEMA acme; CREATE TABLE acme.event_publication AS TABLE event_publication");
        return service;
    }

    private static void publish(RunningService service, String tenant, boolean inLocalTransaction) {
        Runnable publish = () -> service.context().publishEvent(new EventPublicationTest.Sold(tenant));
        Tenant.as(
                tenant,
                () -> service.commit(inLocalTransaction ? () -> service.work().shop(publish) : publish));
    }

    private static void awaitReceived(RunningService service, String tenant) {
        RunningService.eventually()
                .until(service.bean(EventPublicationTest.Listener.class)::received, List.of(tenant)::equals);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eventIsRejectedOnlyInATenantsOwnTable(boolean inLocalTransaction) {
        try (RunningService service = start("spring.modulith.events.completion-mode=DELETE")) {
            assertThatThrownBy(() -> publish(service, "ACME", inLocalTransaction))
                    .hasMessageContaining("Set spring.modulith.events.jdbc.schema");
            publish(service, "PUBLIC", inLocalTransaction);

            awaitReceived(service, "PUBLIC");
        }
    }

    @Test
    void tenantsEventIsDeliveredIfTheRegistryHasASchema() {
        try (RunningService service = start("spring.modulith.events.jdbc.schema=PUBLIC")) {
            publish(service, "ACME", true);

            awaitReceived(service, "ACME");
        }
    }
}
