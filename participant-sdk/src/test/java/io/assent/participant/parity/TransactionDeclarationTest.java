package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.CleanThread;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.parity.Program.Declaration;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.Advised;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeEditor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests transactions that are declared by rules, by templates, or on a transaction manager that is not a bean. */
@SystemTest
class TransactionDeclarationTest {

    private final WebApplicationContextRunner runner = Arrangement.LOGGER.runner(Arrangement.newH2Database());

    private static JdbcService withRule(ApplicationContext application, String method, String attributes) {
        JdbcService service = JdbcService.of(application);
        TransactionAttributeEditor editor = new TransactionAttributeEditor();
        editor.setAsText(attributes);
        ((Advised) service)
                .addAdvice(
                        Declarations.rule(application.getBean(TransactionManager.class), method, (TransactionAttribute)
                                editor.getValue()));
        return service;
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUIRES_NEW", "NOT_SUPPORTED"})
    void independentWorkSurvivesAnAbortHoweverItIsDeclared(Propagation propagation) {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            Declarations declarations = application.getBean(Declarations.class);
            Callable<?> order = () -> service.branch(() -> service.insert("order"));
            for (Declaration declaration :
                    List.of(Declaration.RULE_BY_NAME, Declaration.TEMPLATE, Declaration.ANNOTATION)) {
                service.jdbc().update("DELETE FROM item");

                JdbcService.abortAfter(
                        service::distributed,
                        order,
                        () -> declarations.run(declaration, propagation, false, () -> service.insert("initiator")));
                JdbcService.abortAfter(
                        new ReceivedRequests(application)::serve,
                        order,
                        () -> declarations.run(declaration, propagation, false, () -> service.insert("request")));

                assertThat(service.items()).as("%s", declaration).containsExactly("initiator", "request");
            }
        });
    }

    @Test
    void initiatorCalledFromAMethodWithoutATransactionReadsItsBranchAndCommits() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            Callable<?> order = () ->
                    Scenario.steps(service::items, () -> service.branch(() -> service.insert("tea")), service::items);

            Object reads = application
                    .getBean(Declarations.Annotated.class)
                    .supports(() -> List.of(service.items(), service.distributed(order), service.items()));

            assertThat(reads).isEqualTo(List.of(List.of(), List.of("tea"), List.of("tea")));
        });
    }

    @Test
    void requiresNewRuleOnTheInitiatingMethodKeepsItsWorkInTheBranch() {
        runner.run(application -> {
            JdbcService service = withRule(application, "distributed", "PROPAGATION_REQUIRES_NEW");

            service.distributed(() -> {
                TransactionContext.current().setRollbackOnly("withdrawn");
                return service.insert("aborted");
            });
            service.distributed(() -> service.insert("committed"));

            assertThat(service.items()).containsExactly("committed");
        });
    }

    @Test
    void requiresNewRuleOnABranchMethodIsRejected() {
        runner.run(application -> {
            JdbcService service = withRule(application, "branch", "PROPAGATION_REQUIRES_NEW");

            assertThatThrownBy(() -> service.distributed(() -> service.branch(() -> service.insert("tea"))))
                    .hasMessageContaining("Remove the propagation or @Branch");
            assertThat(service.items()).isEmpty();
        });
    }

    @Test
    void isolationRuleOnABranchMethodAppliesToTheBranch() {
        runner.run(application -> {
            JdbcService service = withRule(application, "inBranch", "PROPAGATION_REQUIRED,ISOLATION_SERIALIZABLE");

            Integer level = service.inBranch(() -> service.jdbc().execute(Connection::getTransactionIsolation));

            assertThat(level).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
        });
    }

    @Test
    void managerThatIsNotABeanJoinsAUnitOfWorkAndIsRejectedOutsideOne() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            Callable<?> insert = () -> application
                    .getBean(Declarations.class)
                    .run(Declaration.PRIVATE_MANAGER, Propagation.REQUIRED, false, () -> service.insert("tea"));

            JdbcService.abortAfter(service::distributedAndLocal, insert);
            assertThatThrownBy(() -> service.distributed(insert)).hasMessageContaining("is not a bean");
            assertThatThrownBy(() -> new ReceivedRequests(application).serve(insert))
                    .hasMessageContaining("is not a bean");

            assertThat(service.items()).isEmpty();
        });
    }

    @Test
    void writeToAnotherDataSourceThroughAManagerThatIsNotABeanIsRejectedInABranch() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            DataSource other = application.getBean("replica", DataSource.class);
            TransactionTemplate template = new TransactionTemplate(new JdbcTransactionManager(other));

            assertThatThrownBy(() -> service.inBranch(
                            () -> template.execute(status -> new JdbcService(new JdbcTemplate(other)).insert("tea"))))
                    .isInstanceOf(WorkOutsideBranchException.class);
            assertThat(service.items()).isEmpty();
        });
    }

    @Test
    void transactionLeftOpenByAnInitiatorAbortsAndDoesNotAffectLaterWork() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            PlatformTransactionManager manager = application.getBean(PlatformTransactionManager.class);

            assertThatThrownBy(() -> service.distributed(() -> {
                        manager.getTransaction(null);
                        return service.insert("left open");
                    }))
                    .hasMessageContaining("never completed");

            assertThat(CleanThread.leftovers()).isEmpty();
            JdbcService.assertCommitsAndRollsBack(service);
        });
    }

    @Test
    void callbackOfAnAbortedInitiatorInsideASupportsMethodSeesARollback() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            Declarations.Annotated facade = application.getBean(Declarations.Annotated.class);
            List<Integer> statuses = new ArrayList<>();

            JdbcService.abortAfter(work -> facade.supports(() -> service.distributed(work)), () -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                        statuses.add(status);
                    }
                });
                return service.items();
            });

            assertThat(statuses).containsExactly(TransactionSynchronization.STATUS_ROLLED_BACK);
        });
    }

    @Test
    void readOnlyNotSupportedRuleInsideASupportsMethodReadsTheBranch() {
        runner.run(application -> {
            JdbcService service = JdbcService.of(application);
            Callable<?> find = () -> application
                    .getBean(Declarations.class)
                    .run(Declaration.RULE_BY_NAME, Propagation.NOT_SUPPORTED, true, service::items);

            Object read = service.distributed(() -> application
                    .getBean(Declarations.Annotated.class)
                    .supports(() -> Scenario.steps(() -> service.local(() -> service.insert("tea")), find)));

            assertThat(read).isEqualTo(List.of("tea"));
        });
    }
}
