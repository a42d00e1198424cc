package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Runs failing sagas in a Spring, a Node.js and a Python service, whose databases' errors quote a card number, and
 * searches for the {@link PlantedValues}.
 */
@FullTierTest
class PlantedSagaValuesIT {

    private static final String CHECK_VIOLATION = "23514";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private PlantedValues planted;

    @AutoClose
    private ServerGroup servers;

    private final List<Server> services = new ArrayList<>();
    private Server coordinator;

    @BeforeEach
    void startServers() throws IOException {
        planted = new PlantedValues();
        servers = new ServerGroup(directory);
        coordinator = servers.startCoordinator(
                TestJars.coordinator().program(),
                "--assent.security.secret=" + PlantedValues.SECRET,
                "--assent.lra.url=http://127.0.0.1:${server.port}/lra-coordinator");
        servers.awaitReady();
        services.add(Ledgers.ofSpring(newDatabase(), List.of(coordinator), directory));
        for (ClientLibrary library : ClientLibrary.values()) {
            services.add(Ledgers.ofClient(library, newDatabase(), List.of(coordinator), directory));
        }
        services.forEach(PlantedValues::start);
        for (Server service : services) {
            service.awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(service.url() + "/health") == 200);
        }
    }

    @AfterEach
    void stopServices() {
        services.forEach(Server::kill);
    }

    /** The step of a transfer named "rejected" violates the constraint, and so does the compensation of "stuck". */
    private static String newDatabase() {
        String url = DatabaseServer.postgresWithoutPreparedTransactions().newDatabase();
        new JdbcTemplate(new DriverManagerDataSource(url, DatabaseServer.USER, DatabaseServer.PASSWORD))
                .execute("create table entry (transfer text, leg int, kind text, card text default '"
                        + PlantedValues.CARD
                        + "', check (transfer not like 'rejected%' and (transfer not like 'stuck%' or kind = 'do')))");
        return url;
    }

    @Test
    void secretTokensAndCustomerDataStayWhereTheyBelong() throws Exception {
        for (Server service : services) {
            assertThat(transfer(service, "mail", "'" + planted.thirdParty() + "'", false))
                    .isEqualTo(200);
            transfer(service, "redirected", "'" + planted.listedHost() + "'", false);
            transfer(service, "rejected", "", false);
            transfer(service, "stuck", "", true);
        }
        callStranger();

        await().atMost(Timeouts.CONDITION)
                .untilAsserted(() -> assertThat(PlantedValues.details(coordinator, "/v1/sagas"))
                        .as("each service reports the SQL state of its step and of its compensation")
                        .filteredOn(saga -> saga.contains(CHECK_VIOLATION))
                        .hasSize(2 * services.size()));
        planted.assertNothingHasLeaked(List.of(coordinator), "/v1/sagas", services);
    }

    private int transfer(Server service, String name, String next, boolean fail) throws Exception {
        return planted.transfer(
                service,
                "{'transfer':'%s-%s','leg':0,'next':[%s],'fail':%s}".formatted(name, service.name(), next, fail));
    }

    /** Cancels a saga that has a step at the stub's address, and waits for the callback. */
    private void callStranger() throws IOException {
        String saga = PlainHttp.post(coordinator.url() + "/lra-coordinator/start", "", PlantedValues.AUTHORIZED)
                .body();
        String link = "<" + planted.listedHost() + "/assent/v1/sagas/gone/leg/1/compensate>; rel=compensate";
        assertThat(PlainHttp.send("PUT", saga, link, PlantedValues.AUTHORIZED).statusCode())
                .isEqualTo(200);
        PlainHttp.send("PUT", saga + "/cancel", "", PlantedValues.AUTHORIZED);
        await().atMost(Timeouts.CONDITION).until(planted::strangerWasCalled);
    }
}
