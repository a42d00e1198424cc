package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests the {@link ParityContract} on PostgreSQL. */
@SystemTest
class PostgresParityTest extends ParityContract {

    @Override
    String engine() {
        return "postgres";
    }

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
