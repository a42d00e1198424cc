package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link KeyRowContract} on MariaDB. */
@SystemTest
class MariaDbKeyRowTest extends KeyRowContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
