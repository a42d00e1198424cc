package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Runs the {@link StepContract} on MySQL. */
@FullTierTest
class MySqlStepTest extends StepContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }
}
