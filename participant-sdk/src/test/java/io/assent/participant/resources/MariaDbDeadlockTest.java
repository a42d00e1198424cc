package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests {@link DeadlockContract} on MariaDB. */
@SystemTest
class MariaDbDeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
