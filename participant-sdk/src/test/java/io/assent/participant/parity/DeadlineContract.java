package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.xa.branch.BranchDeadlines;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Tests that the deadline ends an initiator's branch, whatever its thread is doing. Each subclass runs the tests on one
 * engine. The service has one connection for branches, so another transaction commits only once that one is free.
 */
@Tag("P15")
@Timeout(90)
abstract class DeadlineContract {

    private static final String LOCK = "UPDATE item SET id = id WHERE id = 'held'";

    private final CompletableFuture<TransactionId> transaction = new CompletableFuture<>();
    private String url = "";

    /** Returns the URL of a new database whose lock waits outlast a test. */
    abstract String newDatabase();

    /** Returns a query that counts the running statements that are {@code LIKE} its parameter. */
    abstract String countRunning();

    /** Returns a query that outlasts a test. */
    abstract String endlessQuery();

    @Test
    void waitingThreadLosesItsLocksAndItsConnectionAndCannotWorkAfterwards() {
        run(shop -> {
            CompletableFuture<Void> response = new CompletableFuture<>();
            CompletableFuture<Void> waiting = new CompletableFuture<>();
            Future<?> stuck = start(() -> shop.service.distributedAndLocal(() -> {
                lockOwnRow(shop);
                Statement direct = driversStatement(shop);
                waiting.complete(null);
                response.get();
                assertThatThrownBy(() -> direct.execute("INSERT INTO item VALUES ('direct')"))
                        .isInstanceOf(SQLException.class);
                return shop.service.insert("late");
            }));
            waiting.get();

            passDeadlineAndTakeOver(shop);
            response.complete(null);

            assertTimedOut(stuck);
            assertThat(shop.service.items()).containsExactly("own");
        });
    }

    @Test
    void statementsThatRaceWithTheDeadlineNeverCommit() {
        run(shop -> {
            Future<?> busy = start(() -> shop.service.distributedAndLocal(() -> {
                Statement direct = driversStatement(shop);
                lockOwnRow(shop);
                assertThatThrownBy(() -> insertUntilClosed(direct)).isInstanceOf(SQLException.class);
                return null;
            }));

            passDeadlineAndTakeOver(shop);

            assertTimedOut(busy);
            assertThat(shop.service.items()).containsExactly("own");
        });
    }

    private static void insertUntilClosed(Statement direct) throws SQLException {
        for (int row = 0, failures = 0; ; row++) {
            try {
                direct.execute("INSERT INTO item VALUES ('" + row + "')");
            } catch (SQLException e) {
                if (++failures == 100) {
                    throw e;
                }
            }
        }
    }

    @Test
    void statementThatWaitsForALockIsCancelled() {
        run(shop -> assertEndsLockWait(shop, () -> shop.service.jdbc().update(LOCK)));
    }

    /** Checks the same for a statement that the SDK does not see, which not every driver allows. */
    final void assertEndsLockWaitOfTheDriversOwnStatement() {
        run(shop -> assertEndsLockWait(shop, () -> {
            assertThatThrownBy(() -> driversStatement(shop).execute(LOCK)).isInstanceOf(SQLException.class);
            return null;
        }));
    }

    private void assertEndsLockWait(Running shop, Callable<?> lock) throws Exception {
        shop.service.insert("held");
        try (Connection holder = DatabaseServer.connect(url);
                Statement statement = holder.createStatement()) {
            holder.setAutoCommit(false);
            statement.execute(LOCK);
            Future<?> blocked = start(() -> shop.service.distributedAndLocal(() -> {
                lockOwnRow(shop);
                return lock.call();
            }));
            awaitRunning(shop, "UPDATE%held%");

            passDeadlineAndTakeOver(shop);

            assertTimedOut(blocked);
        }
    }

    @Test
    void queryOutsideAUnitIsCancelled() {
        run(shop -> {
            Future<?> reading = start(() -> shop.service.distributed(() -> {
                shop.service.local(() -> lockOwnRow(shop));
                return shop.service.jdbc().queryForList(endlessQuery());
            }));
            awaitRunning(shop, endlessQuery() + "%");

            passDeadlineAndTakeOver(shop);

            assertTimedOut(reading);
        });
    }

    private record Running(JdbcService service, BranchRegistry branches) {}

    private void run(ThrowingConsumer<Running> test) {
        url = newDatabase();
        JdbcService.runner(url)
                .withPropertyValues(
                        "assent.participant.connections=1",
                        "assent.initiator.timeout=10m",
                        "spring.datasource.hikari.connection-timeout=60000")
                .run(application -> test.acceptWithException(
                        new Running(JdbcService.of(application), application.getBean(BranchRegistry.class))));
    }

    private static Future<?> start(Callable<?> work) {
        FutureTask<?> task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private boolean lockOwnRow(Running shop) {
        shop.service.insert("own");
        return transaction.complete(TransactionContext.current().id());
    }

    private static Statement driversStatement(Running shop) {
        return shop.service.jdbc().execute((ConnectionCallback<Statement>)
                connection -> connection.getMetaData().getConnection().createStatement());
    }

    private void awaitRunning(Running shop, String pattern) {
        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptions() // H2's list of sessions fails if one of them commits meanwhile.
                .until(() -> shop.service.jdbc().queryForObject(countRunning(), Integer.class, pattern) > 0);
    }

    /** Lets the deadline pass, and commits another transaction that needs the branch's connection and its lock. */
    private void passDeadlineAndTakeOver(Running shop) throws Exception {
        BranchDeadlines.expire(shop.branches, transaction.get());
        shop.service.inBranch(() -> shop.service.insert("own"));
    }

    private static void assertTimedOut(Future<?> initiator) {
        assertThatThrownBy(initiator::get)
                .cause()
                .isInstanceOfSatisfying(
                        TransactionAbortedException.class,
                        abort -> assertThat(abort.reason().code()).isEqualTo(AbortReason.Code.TIMEOUT));
    }
}
