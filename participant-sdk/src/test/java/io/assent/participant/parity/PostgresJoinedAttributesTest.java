package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.springframework.transaction.annotation.Isolation;

/** Tests the {@link JoinedAttributesContract} on PostgreSQL. */
@SystemTest
class PostgresJoinedAttributesTest extends JoinedAttributesContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }

    @Override
    Isolation otherLevel() {
        return Isolation.SERIALIZABLE;
    }

    @Override
    String slowQuery() {
        return "SELECT pg_sleep(60)";
    }
}
