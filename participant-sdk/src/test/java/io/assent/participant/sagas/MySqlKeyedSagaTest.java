package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Runs the {@link KeyedSagaContract} on MySQL. */
@FullTierTest
class MySqlKeyedSagaTest extends KeyedSagaContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
