package io.assent.system.resolver;

import static io.assent.system.resolver.PreparedBranchesFixture.OK;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYEE;
import static io.assent.system.resolver.PreparedBranchesFixture.PREPARED;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.io.IOException;
import java.sql.SQLException;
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
