package io.assent.system.resolver;

import static io.assent.system.resolver.PreparedBranchesFixture.OK;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYEE;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYER;
import static io.assent.system.resolver.PreparedBranchesFixture.PREPARED;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Base64;
import java.util.HexFormat;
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
