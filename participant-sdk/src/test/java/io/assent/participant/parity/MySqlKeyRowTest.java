package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Runs the {@link KeyRowContract} on MySQL. */
@FullTierTest
class MySqlKeyRowTest extends KeyRowContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
