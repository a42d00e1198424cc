package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;

/** Tests the {@link DeadlineContract} on MySQL. */
@FullTierTest
class MySqlDeadlineTest extends DeadlineContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase() + "?sessionVariables=innodb_lock_wait_timeout=600";
    }

    @Override
    String countRunning() {
        return "SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE() AND info LIKE ?";
    }

    @Override
    String endlessQuery() {
        return "SELECT SLEEP(600)";
    }
}
