package io.assent.system.resolver;

import static io.assent.protocol.Protocol.THREE_PHASE;
import static io.assent.protocol.Protocol.TWO_PHASE;
import static io.assent.system.resolver.PreparedBranchesFixture.OK;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYEE;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYER;
import static io.assent.system.resolver.PreparedBranchesFixture.PREPARED;
import static io.assent.system.resolver.PreparedBranchesFixture.REJECTED;
import static io.assent.system.resolver.PreparedBranchesFixture.USAGE;
import static io.assent.system.resolver.PreparedBranchesFixture.withCredentials;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code assent prepared-branches} on two databases. Each test leaves no branch prepared. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PreparedBranchesContract {

    private static final String PREPARED_STATE = "- 0 0";
    private static final String COMMITTED = "C 1 0";
    private static final String ROLLED_BACK = "A 0 0";

    PreparedBranchesFixture fixture;
    private Path directory;

    abstract DatabaseServer payer();

    abstract DatabaseServer payee();

    @BeforeAll
    void startServers(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException, SQLException {
        this.directory = directory;
        fixture = new PreparedBranchesFixture(payer(), payee(), directory);
    }

    @AfterAll
    void stopServers() {
        if (fixture != null) {
            fixture.close();
        }
    }

    String branches(int exitCode, String options) {
        return fixture.assent(exitCode, ("prepared-branches " + options).strip());
    }

    private void assertStates(String id, String payer, String payee) throws SQLException {
        assertThat(fixture.stateOf(id, PAYER) + ", " + fixture.stateOf(id, PAYEE))
                .as(id)
                .isEqualTo(payer + ", " + payee);
    }

    private String only(String participant) {
        return "--database=" + withCredentials(fixture.urls.get(participant));
    }

    @Test
    @Tag("L2")
    void completesOnlyFinalBranchesAndLeavesTheRecordsOfARecovery() throws IOException, SQLException {
        Map<String, String> expected = new HashMap<>();
        for (Protocol protocol : Protocol.values()) {
            String committed = fixture.commit(fixture.prepare(protocol, PAYER, PAYEE), PAYER, PAYEE);
            expected.put(committed, protocol == THREE_PHASE ? "C 1 1" : COMMITTED);
            String aborted = fixture.prepare(protocol, PAYER, PAYEE);
            assertThat(fixture.assent(OK, "transactions abort --by=anna --reason=stuck " + aborted))
                    .containsPattern("Reason +OPERATOR");
            expected.put(aborted, ROLLED_BACK);
        }
        String withoutPayee = fixture.commit(fixture.prepare(TWO_PHASE, PAYER, PAYEE), PAYER, "stock");
        String undecided = fixture.prepare(TWO_PHASE, PAYER, PAYEE);

        assertThat(branches(PREPARED, ""))
                .containsPattern(withoutPayee + " +payer +\\S+ +COMMITTED +PREPARED +transfer +order=17")
                .containsPattern(withoutPayee + " +payee +\\S+ +ABORTED +PREPARED")
                .containsPattern(undecided + " +payee +\\S+ +PENDING +PREPARED")
                .doesNotContain("Warning");
        assertThat(branches(REJECTED, "--complete --force --roll-back=" + undecided))
                .contains("is PENDING");
        assertStates(withoutPayee, PREPARED_STATE, PREPARED_STATE);
        branches(PREPARED, "--complete");

        for (Map.Entry<String, String> each : expected.entrySet()) {
            assertStates(each.getKey(), each.getValue(), each.getValue());
        }
        assertStates(withoutPayee, COMMITTED, ROLLED_BACK);
        assertStates(undecided, PREPARED_STATE, PREPARED_STATE);
        assertThat(fixture.assent(REJECTED, "transactions abort --reason=late " + withoutPayee))
                .contains("already committed");
        fixture.assent(OK, "transactions abort --reason=stuck " + undecided);
        assertThat(fixture.assent(OK, "transactions show " + undecided))
                .containsPattern("ABORTED +- +OPERATOR: Aborted by " + System.getProperty("user.name") + ": stuck");
        branches(OK, "--complete");
        assertStates(undecided, ROLLED_BACK, ROLLED_BACK);
    }

    @Test
    @Tag("P4")
    void agreesWithServicesThatReturnWhileItCompletesTheirBranches() throws IOException, SQLException {
        // The resolvers adopt the branches and are frozen, so that they resume their recovery at once.
        fixture.resolvers.values().forEach(Server::start);
        fixture.resolvers.values().forEach(resolver -> resolver.awaitReady(Timeouts.CONDITION, resolver::reportsReady));
        Map<String, String> expected = new HashMap<>();
        for (int i = 0; i < 30; i++) {
            String id = fixture.prepare(i % 4 < 2 ? TWO_PHASE : Protocol.PAXOS_COMMIT, PAYER, PAYEE);
            expected.put(id, i % 2 == 0 ? COMMITTED : ROLLED_BACK);
        }
        for (Server resolver : fixture.resolvers.values()) {
            await().atMost(Timeouts.CONDITION)
                    .until(() -> PlainHttp.get(resolver.url() + "/actuator/prometheus")
                            .body()
                            .contains("state=\"prepared\"} 30"));
            resolver.signal("STOP");
        }
        for (Map.Entry<String, String> each : expected.entrySet()) {
            if (each.getValue().equals(COMMITTED)) {
                fixture.commit(each.getKey(), PAYER, PAYEE);
            } else {
                fixture.post("/" + each.getKey() + "/abort", Map.of());
            }
        }
        String bookings = "SELECT COUNT(*) FROM booking";
        String before = fixture.sql(PAYEE, bookings);
        CompletableFuture<String> command = CompletableFuture.supplyAsync(() -> branches(OK, "--complete"));
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Timeouts.CONDITION)
                .until(() -> command.isDone() || !fixture.sql(PAYEE, bookings).equals(before));

        fixture.resolvers.values().forEach(resolver -> resolver.signal("CONT"));

        command.join();
        await().pollDelay(Duration.ZERO).atMost(Timeouts.CONDITION).untilAsserted(() -> {
            for (Map.Entry<String, String> each : expected.entrySet()) {
                assertStates(each.getKey(), each.getValue(), each.getValue());
            }
        });
        for (Server resolver : fixture.resolvers.values()) {
            resolver.kill();
            assertThat(contentOf(resolver.log().toFile())).doesNotContain("needs an operator's attention");
        }
    }

    @Test
    @Tag("T4")
    @SuppressWarnings("ReferenceEquality")
    void afterARestoreAcceptsOnlyAPersistedDecisionOrAnOperatorsOwn() throws IOException, SQLException {
        String backedUp = fixture.commit(fixture.prepare(TWO_PHASE, PAYEE), PAYEE, "stock");
        Path backup = directory.resolve("backup-" + UUID.randomUUID());
        fixture.assent(OK, "backup create " + backup);
        String halfCommitted = fixture.commit(fixture.prepare(TWO_PHASE, PAYER, PAYEE), PAYER, PAYEE);
        fixture.assent(payer() == payee() ? 3 : OK, "prepared-branches --complete " + only(PAYER));
        String allPrepared = fixture.prepare(Protocol.PAXOS_COMMIT, PAYER, PAYEE);
        String preCommitted = fixture.prepare(THREE_PHASE, PAYER, PAYEE);
        String notAMember = fixture.prepare(THREE_PHASE, PAYER, PAYEE);
        String known = "INSERT INTO assent_known VALUES ('%s', 'payer', 'payer http://a\n%s http://b')";
        fixture.sql(PAYER, known.formatted(preCommitted, PAYEE));
        fixture.sql(PAYER, known.formatted(notAMember, "payee2"));
        fixture.replaceCoordinator("--assent.cluster.restore=" + backup);

        assertThat(branches(PREPARED, "--complete"))
                .containsPattern(halfCommitted + " +payee +\\S+ +EXPIRED +PREPARED")
                .contains(halfCommitted + " in the databases: payee PREPARED, payer COMMITTED");
        assertThat(fixture.stateOf(backedUp, PAYEE)).isEqualTo(COMMITTED);
        assertStates(preCommitted, "C 1 1", "C 1 1");
        assertStates(notAMember, "C 1 1", PREPARED_STATE);
        assertThat(branches(REJECTED, "--roll-back=" + halfCommitted)).contains("payer has committed");
        assertThat(branches(REJECTED, only(PAYEE) + " --roll-back=" + halfCommitted))
                .contains("Only one database");
        assertThat(branches(REJECTED, "--commit=" + halfCommitted + " --commit=" + allPrepared))
                .contains("No given database has committed");
        assertStates(halfCommitted, COMMITTED, PREPARED_STATE);
        assertStates(allPrepared, PREPARED_STATE, PREPARED_STATE);

        branches(PREPARED, "--commit=" + halfCommitted + " --roll-back=" + allPrepared);
        branches(OK, "--force --roll-back=" + notAMember);

        assertStates(halfCommitted, COMMITTED, COMMITTED);
        assertStates(allPrepared, ROLLED_BACK, ROLLED_BACK);
        assertStates(notAMember, "C 1 1", ROLLED_BACK);
    }

    @Test
    @Tag("P7")
    void leavesAnotherClustersBranchesUnlessItIsDeclaredLostAndWritesNoTombstoneBelowAHorizon()
            throws IOException, SQLException {
        String id = fixture.prepare(TWO_PHASE, PAYER, PAYEE);
        fixture.replaceCoordinator();

        assertThat(branches(PREPARED, "--complete")).containsPattern(id + " +payer +\\S+ +FOREIGN +PREPARED");
        assertThat(branches(REJECTED, "--force --roll-back=" + id)).contains("is FOREIGN");
        assertStates(id, PREPARED_STATE, PREPARED_STATE);
        String key = "'horizon:" + TransactionId.parse(id).incarnationText() + "'";
        fixture.sql(PAYEE, "DELETE FROM assent_meta WHERE meta_key = " + key);
        fixture.sql(PAYEE, "INSERT INTO assent_meta VALUES (" + key + ", '" + id + "')");
        branches(OK, "--cluster-lost --roll-back=" + id);

        assertStates(id, ROLLED_BACK, "- 0 0");
        assertThat(branches(OK, "")).contains("No branch of payee, payer stays prepared.");
    }

    @Test
    void leavesTheTransactionsOfOtherManagersAndOfOtherTablesOnTheSameServer() throws IOException, SQLException {
        String id = fixture.commit(fixture.prepare(TWO_PHASE, PAYEE), PAYEE, "stock");
        String copy = payee().newDatabase();
        try (ContractClient other = new ContractClient(copy)) {
            assertThat(branches(USAGE, "--database=" + withCredentials(copy)))
                    .contains("no participant's assent_ tables");
            for (String table : new String[] {"assent_meta", "assent_branch"}) {
                String original = fixture.urls.get(PAYEE).replaceAll(".*/", "") + "." + table;
                other.run("CREATE TABLE " + table + " LIKE " + original);
            }
            other.run("INSERT INTO assent_meta VALUES ('participant', 'payee')");
            for (String step : new String[] {"START", "END", "PREPARE"}) {
                other.run("XA " + step + " 'other'");
                if (step.equals("START")) {
                    other.run("INSERT INTO assent_meta VALUES ('other', 'other')");
                }
            }

            assertThat(branches(3, "--complete --database=" + withCredentials(copy)))
                    .contains(
                            "another transaction manager", "branches of \"payee\" whose assent_ tables are in another");
            assertThat(fixture.stateOf(id, PAYEE)).isEqualTo(PREPARED_STATE);
            branches(3, "--complete");

            assertThat(fixture.stateOf(id, PAYEE)).isEqualTo(COMMITTED);
            other.run("XA ROLLBACK 'other'");
        }
    }
}
