package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests {@link DeadlockContract} on PostgreSQL. */
@SystemTest
class PostgresDeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
