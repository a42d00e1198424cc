package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.PolyglotCluster;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Jvm;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs failing transfers between a Spring, a Node.js and a Python bank, whose databases' errors quote a card number, and
 * searches for the {@link PlantedValues}.
 */
@FullTierTest
class PlantedTransactionValuesIT {

    private static final Path CLIENTS = Repository.path("clients");
    private static final int FAILS_IN_THE_CALL = 13;
    private static final int FAILS_AT_PREPARE = 17;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private PlantedValues planted;

    @AutoClose
    private PolyglotCluster cluster;

    @BeforeEach
    void startServers() throws IOException, SQLException {
        planted = new PlantedValues();
        // When started by root, a database server runs as another user.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
        List.of(ClientLibrary.values()).forEach(library -> library.install(CLIENTS));
        cluster = new PolyglotCluster(
                new PolyglotCluster.Programs(
                        Timeouts.withSlowElections(TestJars.coordinator().program()),
                        Timeouts.withLongServiceTimeouts(TestJars.bank().program()),
                        Jvm.jar(TestJars.RESOLVER),
                        CLIENTS),
                directory,
                Databases.parse("postgres", Repository.path("sample-bank/database")));
        BankDatabase.serversOf(cluster.databases()).forEach(Server::start);
        cluster.databases().forEach(BankDatabase::awaitUp);
        cluster.all().forEach(PlantedValues::start);
        cluster.all().forEach(cluster::awaitReady);
        ClusterClient client = new ClusterClient(Timeouts.REQUEST);
        for (Server bank : cluster.banks()) {
            client.openAccount(bank, "from", new BigDecimal("1000.00"));
            client.openAccount(bank, "to", new BigDecimal("1000.00"));
        }
        for (BankDatabase database : cluster.databases()) {
            addTriggers(database);
        }
    }

    private static void addTriggers(BankDatabase database) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    create function decline() returns trigger language plpgsql as $$ begin raise 'Card %s'; end $$;
                    create trigger at_once after insert on ledger
                        for each row when (new.amount = %d) execute function decline();
                    create constraint trigger later after insert on ledger initially deferred
                        for each row when (new.amount = %d) execute function decline()""".formatted(PlantedValues.CARD, FAILS_IN_THE_CALL, FAILS_AT_PREPARE));
        }
    }

    @Test
    void secretTokensAndCustomerDataStayWhereTheyBelong() throws Exception {
        List<Server> banks = cluster.banks();
        for (Server bank : banks) {
            String next =
                    banks.get((banks.indexOf(bank) + 1) % banks.size()).url().toString();
            await().atMost(Timeouts.CONDITION).until(() -> transfer(bank, next, 1) / 100 == 2);
            assertThat(transfer(bank, next, FAILS_IN_THE_CALL)).isGreaterThanOrEqualTo(400);
            assertThat(transfer(bank, next, FAILS_AT_PREPARE)).isGreaterThanOrEqualTo(400);
            transfer(bank, planted.thirdParty(), 1);
            transfer(bank, planted.listedHost(), 1);
        }

        await().atMost(Timeouts.CONDITION)
                .untilAsserted(() -> assertThat(
                                PlantedValues.details(cluster.coordinators().getFirst(), "/v1/transactions"))
                        .as("the reasons have the SQL state of the triggers' error")
                        .filteredOn(transaction -> transaction.contains("P0001"))
                        .hasSizeGreaterThanOrEqualTo(banks.size()));
        planted.assertNothingHasLeaked(cluster.coordinators(), "/v1/transactions", banks);
    }

    private int transfer(Server from, String to, int amount) throws Exception {
        return planted.transfer(
                from,
                "{'from':{'bank':'%s','account':'from'},'to':{'bank':'%s','account':'to'},'amount':%d}"
                        .formatted(from.url(), to, amount));
    }
}
