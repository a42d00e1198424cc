package io.assent.system.resolver;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;

/** Tests the resolver on MariaDB. */
@SystemTest
class MariaDbResolverIT extends InnoDbResolverContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.mariaDb();
    }
}
