package io.assent.participant.internal.xa.branch;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests {@link SharedActionContract} on PostgreSQL. */
@SystemTest
class PostgresActionTest extends SharedActionContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.postgres();
    }
}
