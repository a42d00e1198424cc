package io.assent.system.resolver;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests the resolver on MySQL. */
@FullTierTest
class MySqlResolverIT extends InnoDbResolverContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.mySql();
    }

    @Test
    void endsADeadlockWithAPreparedBranch() throws SQLException {
        call();

        assertThatAWaiterBecomesTheVictim();
        assertCommitsOnce();
    }
}
