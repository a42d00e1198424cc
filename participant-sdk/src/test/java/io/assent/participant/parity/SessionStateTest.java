package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.branch.Branches;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Test;

/** Tests statements that depend on the state of the branch's database session. */
class SessionStateTest {

    @Test
    void connectionIsNotReusedIfAnAbortHasPreventedTheResetOfAVariable() {
        JdbcService.runner().run(application -> {
            JdbcService service = JdbcService.of(application);

            assertThatThrownBy(() -> service.inBranch(() -> {
                        service.jdbc().execute("SET @checks = 0");
                        application
                                .getBean(Branches.class)
                                .abort(TransactionContext.current().id());
                        return service.jdbc().update("SET @checks = NULL");
                    }))
                    .hasStackTraceContaining("is aborting");

            assertThat(service.inBranch(() -> service.jdbc().queryForObject("SELECT @checks", Integer.class)))
                    .isNull();
        });
    }

    @Test
    @SystemTest
    void procedureWithItsOwnTransactionFailsWithARemedyOnMariaDb() {
        JdbcService.runner(DatabaseServer.mariaDb().newDatabase()).run(application -> {
            JdbcService service = JdbcService.of(application);
            service.jdbc().execute("CREATE PROCEDURE own() BEGIN START TRANSACTION; COMMIT; END");

            assertThatThrownBy(() -> service.inBranch(() -> service.jdbc().update("CALL own()")))
                    .hasMessageContaining("Remove its START TRANSACTION");
        });
    }
}
