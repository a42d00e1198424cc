package io.assent.participant.resources;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests {@link FileContract} on PostgreSQL. */
@SystemTest
class PostgresFileTest extends FileContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
