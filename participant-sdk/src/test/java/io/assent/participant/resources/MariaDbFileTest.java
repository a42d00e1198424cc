package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests {@link FileContract} on MariaDB. */
@SystemTest
class MariaDbFileTest extends FileContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
