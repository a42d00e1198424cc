package io.assent.system.failure;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Runs the {@link ResumedSagasContract} with the agency on PostgreSQL. */
@FullTierTest
class PostgresResumedSagasIT extends ResumedSagasContract {

    @Override
    DatabaseServer engine() {
        return DatabaseServer.postgres();
    }
}
