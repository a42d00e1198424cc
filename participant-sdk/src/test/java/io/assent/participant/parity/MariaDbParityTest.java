package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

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
