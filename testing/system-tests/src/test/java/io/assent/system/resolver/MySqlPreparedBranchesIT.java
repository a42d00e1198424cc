package io.assent.system.resolver;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests {@code assent prepared-branches} on two databases of one MySQL server. */
@FullTierTest
class MySqlPreparedBranchesIT extends PreparedBranchesContract {

    @Override
    DatabaseServer payer() {
        return DatabaseServer.mySql();
    }

    @Override
    DatabaseServer payee() {
        return DatabaseServer.mySql();
    }
}
