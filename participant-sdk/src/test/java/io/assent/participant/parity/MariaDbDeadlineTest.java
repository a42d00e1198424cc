package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Test;

/** Tests the {@link DeadlineContract} on MariaDB. */
@SystemTest
class MariaDbDeadlineTest extends DeadlineContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mariaDb().newDatabase() + "?sessionVariables=innodb_lock_wait_timeout=600";
    }

    @Override
    String countRunning() {
        return "SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE() AND info LIKE ?";
    }

    @Override
    String endlessQuery() {
        return "SELECT SLEEP(600)";
    }

    @Test
    void driversOwnStatementThatWaitsForALockIsCancelled() {
        assertEndsLockWaitOfTheDriversOwnStatement();
    }
}
