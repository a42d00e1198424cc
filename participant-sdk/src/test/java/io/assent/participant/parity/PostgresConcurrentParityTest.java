package io.assent.participant.parity;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.annotation.Isolation;

/** Tests the {@link ConcurrentParityContract} on PostgreSQL. */
@SystemTest
class PostgresConcurrentParityTest extends ConcurrentParityContract {

    private static final String READER_FIRST = "two dependencies, and the first caller only reads";

    @Override
    String engine() {
        return "postgres";
    }

    @Override
    Map<String, String> newDatabases() {
        String url = DatabaseServer.postgres().newDatabase();
        String name = url.substring(url.lastIndexOf('/') + 1);
        DatabaseServer.postgres().administer("ALTER DATABASE " + name + " SET deadlock_timeout = '20ms'");
        return Map.of(STANDARD, url);
    }

    /** A branch delays its row until the first query, so only the fact that it writes is observable. */
    @Override
    boolean observesInsert(Run run) {
        return switch (run.level()) {
            case REPEATABLE_READ -> run.kind() == Kind.SAGA_STEP;
            case SERIALIZABLE -> run.kind() == Kind.SAGA_STEP || run.script().equals(READER_FIRST);
            default -> false;
        };
    }

    @Test
    void documentedDifferencesStillExist() {
        DIFFERENCES.values().forEach(this::assertDiffersFromLocal);
        assertDiffersFromLocal(new Run(STANDARD, READER_FIRST, Isolation.SERIALIZABLE, Kind.CALLED_BRANCH));
    }
}
