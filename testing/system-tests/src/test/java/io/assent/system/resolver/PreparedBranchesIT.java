package io.assent.system.resolver;

import static io.assent.system.resolver.PreparedBranchesFixture.OK;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYEE;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYER;
import static io.assent.system.resolver.PreparedBranchesFixture.PREPARED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code assent prepared-branches} on PostgreSQL and MariaDB. */
@FullTierTest
class PreparedBranchesIT extends PreparedBranchesContract {

    @Override
    DatabaseServer payer() {
        return DatabaseServer.postgres();
    }

    @Override
    DatabaseServer payee() {
        return DatabaseServer.mariaDb();
    }

    @Test
    void assumesThePostgresRoleThatOwnsABranchOrNamesIt() throws IOException, SQLException {
        String role = "\"Branch \"\"owner\"\"\"";
        String grant = "GRANT " + role + " TO " + DatabaseServer.USER;
        payer().administer("CREATE ROLE " + role);
        payer().administer(grant);
        String id = fixture.prepare(Protocol.TWO_PHASE);
        try (ContractClient client = new ContractClient(fixture.urls.get(PAYER))) {
            client.run("BEGIN");
            client.run("INSERT INTO assent_branch VALUES ('%s', 'payer', 'C')".formatted(id));
            client.run("INSERT INTO booking VALUES ('%s')".formatted(id));
            Base64.Encoder base64 = Base64.getEncoder();
            client.run("SET ROLE " + role);
            client.run("PREPARE TRANSACTION '1095979860_%s_%s'"
                    .formatted(
                            base64.encodeToString(TransactionId.parse(id).toByteArray()),
                            base64.encodeToString(PAYER.getBytes(StandardCharsets.US_ASCII))));
        }
        fixture.commit(id, PAYER, "stock");
        payer().administer("REVOKE " + role + " FROM " + DatabaseServer.USER);

        assertThat(branches(PREPARED, "--complete")).contains("FAILED", "belongs to the role \"Branch \"owner\"\"");

        payer().administer(grant);
        branches(OK, "--complete");
        assertThat(fixture.stateOf(id, PAYER)).isEqualTo("C 1 0");
    }

    /** Commits with the votes of members whose resolvers are not running, so that none acknowledges. */
    private String commitWhileDown(String id, String... members) throws IOException {
        List<Map<String, String>> branches = Stream.of(members)
                .map(member -> Map.of("participant", member, "endpoint", endpointOf(member), "vote", "YES"))
                .toList();
        assertThat(fixture.post("/" + id + "/commit", Map.of("branches", branches, "await", "DECISION"))
                        .path("outcome")
                        .asString(""))
                .isEqualTo("COMMITTED");
        return id;
    }

    private String endpointOf(String member) {
        return fixture.resolvers.get(member).url() + "/assent/v1/branches";
    }

    @Test
    void retiresAServiceExceptForACommitThatItsDatabaseLacks() throws IOException, SQLException {
        String committed = commitWhileDown(fixture.prepare(Protocol.TWO_PHASE, PAYER), PAYER);
        String lost = commitWhileDown(fixture.prepare(Protocol.TWO_PHASE), PAYER);
        await().atMost(Timeouts.CONDITION)
                .untilAsserted(() -> assertThat(fixture.assent(OK, "transactions list --attention --limit=500"))
                        .contains(committed, lost));
        String retire = "retire-service payer --reason=gone";

        assertThat(fixture.assent(3, retire + " --dry-run")).containsPattern("Prepared branches completed +1");
        assertThat(fixture.stateOf(committed, PAYER)).isEqualTo("- 0 0");
        assertThat(fixture.assent(3, retire)).contains(lost + ": The transaction is COMMITTED, but the database lacks");

        assertThat(fixture.stateOf(committed, PAYER)).isEqualTo("C 1 0");
        assertThat(fixture.assent(OK, "transactions show " + committed)).contains("payer: COMMITTED by");
        assertThat(fixture.assent(OK, "transactions show " + lost)).doesNotContain("Resolution");

        fixture.assent(OK, "transactions resolve --branch=payer --outcome=ABORTED --reason=lost " + lost);
        assertThatAWarningDegrades(retire);
    }

    private void assertThatAWarningDegrades(String retire) throws IOException, SQLException {
        fixture.assent(OK, retire);
        try (ContractClient client = new ContractClient(fixture.urls.get(PAYER))) {
            client.run("BEGIN");
            client.run("PREPARE TRANSACTION 'other'");
            try {
                assertThat(fixture.assent(3, retire)).contains("another transaction manager");
            } finally {
                client.run("ROLLBACK PREPARED 'other'");
            }
        }
    }

    @Test
    @Tag("L17")
    void leavesAResolvedBranchToTheOperatorsOwnDecision() throws IOException, SQLException {
        String id = commitWhileDown(fixture.prepare(Protocol.TWO_PHASE, PAYER, PAYEE), PAYER, PAYEE);
        fixture.assent(OK, "transactions resolve --branch=payee --outcome=COMMITTED --reason=booked " + id);

        assertThat(branches(PREPARED, "--complete")).containsPattern(id + " +payee +\\S+ +RESOLVED +PREPARED");
        assertThat(fixture.stateOf(id, PAYER)).isEqualTo("C 1 0");

        branches(OK, "--roll-back=" + id);
        assertThat(fixture.stateOf(id, PAYEE)).isEqualTo("A 0 0");
    }

    @Test
    void reportsAMariaDbBranchWhoseSessionIsStillConnected() throws IOException, SQLException {
        String id = fixture.prepare(Protocol.TWO_PHASE);
        try (ContractClient client = fixture.open(id, PAYEE)) {
            String xid = "X'%s','payee',1095979860"
                    .formatted(HexFormat.of().formatHex(TransactionId.parse(id).toByteArray()));
            client.run("XA END " + xid);
            client.run("XA PREPARE " + xid);
            fixture.commit(id, PAYEE, "stock");

            assertThat(branches(PREPARED, "--complete")).contains("FAILED", "still connected", "KILL");
        }

        branches(OK, "--complete");
        assertThat(fixture.stateOf(id, PAYEE)).isEqualTo("C 1 0");
    }
}
