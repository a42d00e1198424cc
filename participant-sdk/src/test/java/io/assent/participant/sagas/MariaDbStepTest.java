package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Rotating;
import io.assent.protocol.SystemTest;

/** Runs the {@link StepContract} on MariaDB. */
@SystemTest
@Rotating(turn = 5)
class MariaDbStepTest extends StepContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
