package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.springframework.transaction.annotation.Isolation;

/** Tests the {@link JoinedAttributesContract} on MariaDB. */
@SystemTest
class MariaDbJoinedAttributesTest extends JoinedAttributesContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase();
    }

    @Override
    Isolation otherLevel() {
        return Isolation.READ_COMMITTED;
    }

    @Override
    String slowQuery() {
        return "SELECT 1 FROM (SELECT 1 UNION SELECT 2) t WHERE SLEEP(60) = 1";
    }
}
