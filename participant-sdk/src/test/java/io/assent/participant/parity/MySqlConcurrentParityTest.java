package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.util.Map;

/** Tests the {@link ConcurrentParityContract} on MySQL. */
@FullTierTest
class MySqlConcurrentParityTest extends ConcurrentParityContract {

    @Override
    String engine() {
        return "innodb";
    }

    @Override
    Map<String, String> newDatabases() {
        return Map.of(STANDARD, DatabaseServer.mySql().newDatabase());
    }
}
