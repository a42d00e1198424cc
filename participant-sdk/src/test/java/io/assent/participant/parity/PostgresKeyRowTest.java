package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@link KeyRowContract} on PostgreSQL. */
@SystemTest
class PostgresKeyRowTest extends KeyRowContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }

    @Test
    @Tag("K3")
    void keyOfABranchThatSqlHasMadeReadOnlyCommitsSeparately() {
        with(_ -> {
            shop.order("7", 10, () -> {
                service.jdbc().execute("SET TRANSACTION READ ONLY");
                return CUP;
            });

            assertThat(shop.order("7", 10, MUST_NOT_RUN)).isEqualTo(CUP);
        });
    }
}
