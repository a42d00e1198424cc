package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Rotating;
import io.assent.protocol.SystemTest;

/** Tests the {@link ParityContract} on MariaDB. */
@SystemTest
@Rotating(turn = 3)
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
