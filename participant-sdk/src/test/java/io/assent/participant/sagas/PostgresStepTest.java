package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.UnexpectedRollbackException;

/** Runs the {@link StepContract} on PostgreSQL. */
@SystemTest
class PostgresStepTest extends StepContract {

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }

    @Test
    void stepThatRollsItsTransactionBackThrowsAndLeavesNoRecord() {
        steps.next(() -> hotel.execute("ROLLBACK"));

        assertThatThrownBy(() -> work.saga(() -> steps.room(ADA))).isInstanceOf(UnexpectedRollbackException.class);
        assertThat(records(hotel)).isEmpty();
    }

    @Test
    void stepThatCatchesAFailedStatementThrows() {
        steps.next(() ->
                assertThatThrownBy(() -> steps.spa().execute("SELECT 1 / 0")).hasMessageContaining("zero"));

        assertThatThrownBy(() -> work.saga(() -> steps.sauna(ADA)))
                .isInstanceOf(UnexpectedRollbackException.class)
                .hasMessageContaining("Let the exception propagate");
    }
}
