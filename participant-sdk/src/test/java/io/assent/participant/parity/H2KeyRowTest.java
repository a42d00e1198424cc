package io.assent.participant.parity;

import io.assent.protocol.SystemTest;
import java.util.UUID;

/** Runs the {@link KeyRowContract} on H2. */
@SystemTest
class H2KeyRowTest extends KeyRowContract {

    @Override
    String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }
}
