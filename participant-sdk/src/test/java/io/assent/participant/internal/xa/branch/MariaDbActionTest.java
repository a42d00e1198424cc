package io.assent.participant.internal.xa.branch;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests {@link SharedActionContract} on MariaDB. */
@FullTierTest
class MariaDbActionTest extends SharedActionContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.mariaDb();
    }
}
