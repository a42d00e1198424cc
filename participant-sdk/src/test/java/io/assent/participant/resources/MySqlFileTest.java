package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

@FullTierTest
class MySqlFileTest extends FileContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
