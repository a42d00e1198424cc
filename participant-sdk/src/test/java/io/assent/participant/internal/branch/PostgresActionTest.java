package io.assent.participant.internal.branch;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

@SystemTest
class PostgresActionTest extends SharedActionContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.postgres();
    }
}
