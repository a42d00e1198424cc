package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link KeyRowContract} on PostgreSQL. */
@SystemTest
class PostgresKeyRowTest extends KeyRowContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
