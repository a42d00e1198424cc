package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests the {@link ParityContract} on MariaDB. */
@SystemTest
class MariaDbParityTest extends ParityContract {

    @Override
    String engine() {
        return "mariadb";
    }

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
