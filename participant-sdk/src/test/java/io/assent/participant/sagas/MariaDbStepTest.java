package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link StepContract} on MariaDB. */
@SystemTest
class MariaDbStepTest extends StepContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }
}
