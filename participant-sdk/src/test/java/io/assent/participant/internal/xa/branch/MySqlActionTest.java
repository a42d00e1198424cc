package io.assent.participant.internal.xa.branch;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests {@link SharedActionContract} on MySQL. */
@FullTierTest
class MySqlActionTest extends SharedActionContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.mySql();
    }
}
