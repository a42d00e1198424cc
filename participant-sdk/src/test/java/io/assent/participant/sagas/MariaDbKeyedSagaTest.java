package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link KeyedSagaContract} on MariaDB. */
@SystemTest
class MariaDbKeyedSagaTest extends KeyedSagaContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
