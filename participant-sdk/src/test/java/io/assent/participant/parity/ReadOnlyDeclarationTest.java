package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.Branch;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests how {@code readOnly} is combined from {@code @Branch} and {@code @Transactional} on a method and its class. */
class ReadOnlyDeclarationTest {

    @Branch(readOnly = true)
    static class Queries {

        public Object inherited(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional
        public Object writing(Callable<?> work) throws Exception {
            return work.call();
        }

        @Branch
        @Transactional(readOnly = true)
        public Object reading(Callable<?> work) throws Exception {
            return work.call();
        }
    }

    @Test
    void declarationOnTheMethodReplacesThatOfTheClass() {
        JdbcService.runner().withBean(Queries.class).run(application -> {
            Queries queries = application.getBean(Queries.class);
            Callable<?> readOnly = TransactionSynchronizationManager::isCurrentTransactionReadOnly;

            List<Object> seen = new ReceivedRequests(application)
                    .serve(() ->
                            List.of(queries.inherited(readOnly), queries.writing(readOnly), queries.reading(readOnly)));

            assertThat(seen).containsExactly(true, false, true);
        });
    }

    @Test
    void changeInAReadOnlyMethodAbortsEvenIfTheBranchHasOtherChanges() {
        JdbcService.runner().withBean(Queries.class).run(application -> {
            JdbcService service = JdbcService.of(application);

            assertThatThrownBy(() -> new ReceivedRequests(application)
                            .serve(() -> Scenario.steps(
                                    () -> service.branch(() -> service.insert("cup")),
                                    () -> application.getBean(Queries.class).reading(() -> service.insert("tea")))))
                    .hasMessageContaining("declared read-only");

            assertThat(service.items()).isEmpty();
        });
    }
}
