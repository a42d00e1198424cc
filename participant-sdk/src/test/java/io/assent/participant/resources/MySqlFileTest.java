package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests {@link FileContract} on MySQL. */
@FullTierTest
class MySqlFileTest extends FileContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
