package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests {@link DeadlockContract} on MySQL. */
@FullTierTest
class MySqlDeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
