package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that the log at DEBUG explains where the work of each Spring transaction goes, and the initiator's steps. */
@SystemTest
@ExtendWith(OutputCaptureExtension.class)
class DebugLogTest {

    private static final Logger SDK = (Logger) LoggerFactory.getLogger("io.assent.participant");

    @AutoClose
    private static RunningService service;

    private static Orders orders;

    static class Orders {

        @DistributedTransactional
        @Transactional
        TransactionId place(Runnable work) {
            work.run();
            return Objects.requireNonNull(TransactionContext.current()).id();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void audit() {}

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        void report() {}

        @Transactional(propagation = Propagation.NESTED)
        void attempt() {}

        @Transactional(readOnly = true)
        void find() {}

        @Transactional("foreignManager")
        void archive() {}
    }

    static class ForeignDatabase {

        @Bean(defaultCandidate = false)
        JdbcTransactionManager foreignManager() {
            return new JdbcTransactionManager(new DriverManagerDataSource(RunningService.newH2Database()));
        }
    }

    @BeforeAll
    static void start() {
        service = new RunningService(List.of(Orders.class, ForeignDatabase.class));
        orders = service.bean(Orders.class);
    }

    @BeforeEach
    void enableDebug() {
        SDK.setLevel(Level.DEBUG);
    }

    @AfterEach
    void restoreLevel() {
        SDK.setLevel(null);
    }

    private static void insert(String id) {
        service.shop().update("INSERT INTO item VALUES (?)", id);
    }

    @Test
    void logsEachStepOfACommittedTransactionInOrder(CapturedOutput log) {
        TransactionId id = orders.place(() -> {
            service.work().shop(() -> insert("committed"));
            orders.audit();
            service.work().stock(() -> {});
        });

        assertThat(log.getAll())
                .containsSubsequence(
                        "Began a distributed transaction for \"Orders.place\": transaction=" + id,
                        "Orders.place\" joins the branch of \"shop\", which opens on first use: transaction=" + id,
                        "Work.shop\" takes part in the enclosing Spring transaction: transaction=" + id,
                        "Orders.place\" is suspended: transaction=" + id,
                        "Orders.audit\" stays local, because of REQUIRES_NEW: transaction=" + id,
                        "Orders.place\" is resumed: transaction=" + id,
                        "Work.stock\" joins the branch of \"stock\": transaction=" + id + " manager=stockManager",
                        "Orders.place\" has ended, and its work awaits the outcome: transaction=" + id,
                        "Requesting the commit: transaction=" + id + " branches=[shop,stock]",
                        "The distributed transaction has committed: transaction=" + id);
    }

    @Test
    void explainsWhyEachTransactionOfAnInitiatorBeginsNoUnit(CapturedOutput log) {
        service.commit(() -> {
            orders.find();
            orders.report();
            service.work().distributed(() -> service.work().shop(orders::attempt));
        });

        assertThat(log.getAll())
                .containsSubsequence(
                        "Orders.find\" does not join the branch and may only read, because it is read-only and the"
                                + " branch has no work yet: transaction=not-begun",
                        "Orders.report\" stays local, because of NOT_SUPPORTED",
                        "Work.distributed\" joins the existing distributed transaction",
                        "Orders.attempt\" takes part in the enclosing Spring transaction with a savepoint");
    }

    @Test
    void explainsThatOnlyABranchMethodJoinsInARequest(CapturedOutput log) {
        RunningService.Call call = service.call(() -> {
            service.work().shop(() -> {});
            service.work().shopBranch(() -> insert("called"));
        });
        call.commit();

        assertThat(log.getAll())
                .containsSubsequence(
                        "Work.shop\" does not join the branch and may only read, because it runs outside a @Branch method",
                        "Work.shopBranch\" joins the branch of \"shop\": transaction=" + call.transaction());
    }

    @Test
    void explainsWorkWithoutADistributedTransaction(CapturedOutput log) {
        service.work().shop(() -> {});
        assertThatThrownBy(() -> service.work().shopBranch(() -> {})).isInstanceOf(BranchRefusedException.class);

        assertThat(log.getAll())
                .containsSubsequence(
                        "Work.shop\" stays local, because there is no distributed transaction: transaction=none",
                        "Work.shopBranch\" is rejected, because there is no distributed transaction");
    }

    @Test
    void logsARejectionAndTheAbortThatItCauses(CapturedOutput log) {
        assertThatThrownBy(() -> orders.place(() -> {
                    insert("rejected");
                    orders.archive();
                }))
                .isInstanceOf(WorkOutsideBranchException.class);

        assertThat(log.getAll())
                .containsSubsequence(
                        "Orders.archive\" is rejected, because its manager cannot use a branch here",
                        "Orders.place\" has rolled back",
                        "Requesting the abort",
                        "The distributed transaction has aborted");
    }

    @Test
    void logsNoArgumentOfAStatement(CapturedOutput log) {
        orders.place(() -> insert("private-value"));

        assertThat(log.getAll()).contains("has committed").doesNotContain("private-value");
    }

    @Test
    void nameOfATransactionCannotForgeALine(CapturedOutput log) {
        TransactionTemplate template = new TransactionTemplate(service.bean(PlatformTransactionManager.class));
        template.setName("first\r\nforged");

        service.commit(() -> template.executeWithoutResult(status -> {}));

        assertThat(log.getAll()).contains("\"first forged\" joins the branch").doesNotContain("\nforged");
    }

    @Test
    void logsNoneOfThisAtInfo(CapturedOutput log) {
        SDK.setLevel(Level.INFO);
        int before = log.getAll().length();

        TransactionId id = orders.place(() -> insert("quiet"));

        assertThat(log.getAll().substring(before)).doesNotContain(id.toString());
    }
}
