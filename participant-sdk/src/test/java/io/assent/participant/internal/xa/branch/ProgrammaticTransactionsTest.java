package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.xa.spring.BranchListener;
import io.assent.participant.internal.xa.spring.OwnParticipants;
import io.assent.participant.internal.xa.spring.ProgrammaticTransactions;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/**
 * Tests which transaction managers the SDK replaces with a subclass. The parity suite tests how their transactions
 * behave.
 */
class ProgrammaticTransactionsTest {

    private static final class FinalSubclass extends JdbcTransactionManager {}

    static class SubclassWithFactory extends JdbcTransactionManager {
        private SubclassWithFactory() {}
    }

    private static AbstractPlatformTransactionManager observe(AbstractPlatformTransactionManager manager) {
        return ProgrammaticTransactions.observe(
                "manager", manager, new UnitOfWorkTracker(() -> OwnParticipants.NONE, Optional::empty));
    }

    @Test
    void replacedTransactionManagerKeepsItsTypeConfigurationAndListeners() {
        DataSource dataSource = new DriverManagerDataSource();
        TransactionExecutionListener listener = new TransactionExecutionListener() {};
        JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
        manager.setDefaultTimeout(7);
        manager.addListener(listener);

        assertThat(observe(manager)).isNotSameAs(manager).isInstanceOfSatisfying(JdbcTransactionManager.class, copy -> {
            assertThat(copy.getDataSource()).isSameAs(dataSource);
            assertThat(copy.getDefaultTimeout()).isEqualTo(7);
            assertThat(copy.getTransactionExecutionListeners()).contains(listener);
        });
    }

    @Test
    void transactionManagerThatCannotBeSubclassedIsKeptAndGetsAListener() {
        for (JdbcTransactionManager manager : List.of(new FinalSubclass(), new SubclassWithFactory())) {
            assertThat(observe(manager)).isSameAs(manager);
            assertThat(manager.getTransactionExecutionListeners())
                    .singleElement()
                    .isExactlyInstanceOf(BranchListener.class);
        }
    }
}
