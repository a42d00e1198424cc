package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.springframework.transaction.annotation.Isolation;

/**
 * Tests the {@link ConcurrentParityContract} on MariaDB, with {@code innodb_snapshot_isolation} off and, if the server
 * has that variable, on.
 */
@FullTierTest
class MariaDbConcurrentParityTest extends ConcurrentParityContract {

    private static final String SNAPSHOT = "snapshot isolation";

    @Override
    String engine() {
        return "innodb";
    }

    @Override
    Map<String, String> newDatabases() throws SQLException {
        String url = DatabaseServer.mariaDb().newDatabase();
        try (Connection connection = DatabaseServer.connect(url);
                Statement statement = connection.createStatement();
                ResultSet variable = statement.executeQuery("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'")) {
            if (!variable.next()) {
                return Map.of(STANDARD, url);
            }
        }
        String setting = "?sessionVariables=innodb_snapshot_isolation=";
        return Map.of(
                STANDARD,
                url + setting + "OFF",
                SNAPSHOT,
                DatabaseServer.mariaDb().newDatabase() + setting + "ON");
    }

    /** There, every statement on an InnoDB table takes the snapshot. */
    @Override
    boolean observesInsert(Run run) {
        return run.database().equals(SNAPSHOT) && run.level() == Isolation.SERIALIZABLE;
    }
}
