package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.participant.parity.SnapshotRetryTest.Orders;
import io.assent.participant.parity.SnapshotRetryTest.Retries;
import io.assent.protocol.SystemTest;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.mock.http.client.MockClientHttpResponse;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.web.client.RestClient;

/** Tests that local work is never undone while the call that belongs to it commits. The called service is a stub. */
@SystemTest
class UndoneCallTest {

    private final AtomicInteger calls = new AtomicInteger();
    private final RestClient bank = RestClient.builder()
            .requestInterceptor(new PropagationInterceptor(List.of(), () -> true))
            .requestInterceptor((request, body, execution) -> {
                MockClientHttpResponse response = new MockClientHttpResponse(new byte[0], HttpStatus.OK);
                response.getHeaders()
                        .add(
                                "Assent-Branch",
                                "\"bank\";endpoint=\"http://bank/assent\";calls=" + calls.incrementAndGet());
                return response;
            })
            .build();

    private JdbcService service;
    private ApplicationContext application;

    private void run(ThrowingConsumer<ReceivedRequests> test) {
        JdbcService.runner()
                .withUserConfiguration(Retries.class, Orders.class, Declarations.Annotated.class)
                .run(started -> {
                    application = started;
                    service = JdbcService.of(started);
                    test.acceptWithException(new ReceivedRequests(started));
                });
    }

    private Object call(HttpMethod method) {
        return bank.method(method).uri("http://bank/credit").retrieve().toBodilessEntity();
    }

    private Object catchingNestedFailure(Callable<?> work) {
        return assertThatThrownBy(() -> application
                        .getBean(Declarations.Annotated.class)
                        .nested(() -> Scenario.steps(
                                () -> service.insert("debit"),
                                work,
                                () -> Scenario.fail(new IllegalStateException("late")))))
                .hasMessage("late");
    }

    private Object sql(String statement) {
        return service.jdbc().update(statement);
    }

    private void assertAborts(ReceivedRequests requests, Callable<?>... steps) {
        assertThatThrownBy(() -> requests.serve(() -> service.branch(() -> Scenario.steps(steps))))
                .hasMessageContaining("cannot undo the call to http://bank");
        assertThat(service.items()).isEmpty();
    }

    @Test
    void rollbackToASavepointBeforeAWritingCallAborts() {
        run(requests -> {
            assertAborts(
                    requests, () -> service.insert("order"), () -> catchingNestedFailure(() -> call(HttpMethod.POST)));
            calls.set(0);
            assertAborts(
                    requests,
                    () -> sql("SAVEPOINT outer_step"),
                    () -> service.insert("debit"),
                    () -> call(HttpMethod.POST),
                    () -> sql("SAVEPOINT inner_step"),
                    () -> sql("rollback to savepoint outer_step"));
        });
    }

    @Test
    void rollbackCommitsTheRestIfTheCallOnlyReadsOrPrecedesTheSavepoint() {
        run(requests -> {
            requests.serve(() -> service.branch(() -> Scenario.steps(
                    () -> service.insert("order"),
                    () -> call(HttpMethod.POST),
                    () -> catchingNestedFailure(() -> call(HttpMethod.GET)),
                    () -> sql("SAVEPOINT step"),
                    () -> service.insert("undone"),
                    () -> sql("rollback to savepoint STEP"))));

            assertThat(service.items()).containsExactly("order");
        });
    }

    private Object placeWithOneFailure(HttpMethod method) throws Exception {
        return application.getBean(Orders.class).place(() -> {
            service.insert("debit");
            call(method);
            return calls.get() > 1 ? "placed" : Scenario.fail(new OptimisticLockingFailureException("stale"));
        });
    }

    @Test
    void attemptThatMadeAWritingCallIsNotRetried() {
        run(requests -> {
            assertThatThrownBy(() -> requests.serve(() -> placeWithOneFailure(HttpMethod.POST)))
                    .hasMessageContaining("it has called http://bank");

            assertThat(calls).hasValue(1);
            assertThat(service.items()).isEmpty();
        });
    }

    @Test
    void attemptThatMadeOnlyAReadingCallIsRetried() {
        run(requests -> {
            requests.serve(() -> placeWithOneFailure(HttpMethod.GET));

            assertThat(calls).hasValue(2);
            assertThat(service.items()).containsExactly("debit");
        });
    }
}
