package io.assent.participant.internal.xa.resource;

import io.assent.participant.server.DatabaseServer;

/** Tests the {@link BranchContract} on H2. */
class H2BranchTest extends BranchContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.h2();
    }
}
