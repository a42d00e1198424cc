package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link KeyedSagaContract} on PostgreSQL. */
@SystemTest
class PostgresKeyedSagaTest extends KeyedSagaContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
