package io.assent.participant.sagas;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Runs the {@link StepContract} on PostgreSQL. */
@SystemTest
class PostgresStepTest extends StepContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }
}
