package io.assent.system.failure;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Runs the {@link ResumedSagasContract} with the agency on MariaDB. */
@FullTierTest
class MariaDbResumedSagasIT extends ResumedSagasContract {

    @Override
    DatabaseServer engine() {
        return DatabaseServer.mariaDb();
    }
}
