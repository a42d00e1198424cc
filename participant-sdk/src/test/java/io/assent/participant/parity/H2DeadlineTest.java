package io.assent.participant.parity;

import io.assent.protocol.SystemTest;
import java.util.UUID;

/** Tests the {@link DeadlineContract} on an embedded H2. */
@SystemTest
class H2DeadlineTest extends DeadlineContract {

    @Override
    String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=600000";
    }

    @Override
    String countRunning() {
        return "SELECT COUNT(*) FROM information_schema.sessions WHERE executing_statement LIKE ?";
    }

    @Override
    String endlessQuery() {
        return "SELECT MAX(MOD(X, 7)) FROM SYSTEM_RANGE(1, 1000000000000)";
    }
}
