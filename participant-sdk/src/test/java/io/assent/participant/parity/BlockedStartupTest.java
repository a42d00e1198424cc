package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the error of a service that starts while another session has locked one of its tables. */
@SystemTest
class BlockedStartupTest {

    @ParameterizedTest
    @CsvSource({"assent_branch, create", "assent_meta, create", "assent_known, validate"})
    void errorNamesTheLockedTable(String table, String schema) throws SQLException {
        String url = DatabaseServer.postgres().newDatabase();
        JdbcService.runner(url).run(JdbcService::of);

        try (Connection maintenance = DatabaseServer.connect(url)) {
            maintenance.setAutoCommit(false);
            Sql.execute(maintenance, "LOCK TABLE " + table);

            JdbcService.runner(url + "?options=-c%20lock_timeout=100")
                    .withPropertyValues("assent.participant.schema=" + schema)
                    .run(application -> assertThat(application)
                            .getFailure()
                            .hasRootCauseInstanceOf(StartupRefusedException.class)
                            .rootCause()
                            .hasMessageContaining(table)
                            .hasMessageContaining("lock timeout"));
        }
    }
}
