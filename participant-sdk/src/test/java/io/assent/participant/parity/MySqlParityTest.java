package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests the {@link ParityContract} on MySQL. */
@FullTierTest
class MySqlParityTest extends ParityContract {

    @Override
    String engine() {
        return "mysql";
    }

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
