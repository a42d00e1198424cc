package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Test;

/** Tests the {@link DeadlineContract} on PostgreSQL. */
@SystemTest
class PostgresDeadlineTest extends DeadlineContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }

    @Override
    String countRunning() {
        return "SELECT COUNT(*) FROM pg_stat_activity WHERE datname = current_database() AND state = 'active' AND query LIKE ?";
    }

    @Override
    String endlessQuery() {
        return "SELECT pg_sleep(600)";
    }

    @Test
    void driversOwnStatementThatWaitsForALockIsCancelled() {
        assertEndsLockWaitOfTheDriversOwnStatement();
    }
}
