package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.DistributedDeadlockException;
import io.assent.participant.TransactionContext;
import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.parity.InProcessCoordinator;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Tests deadlocks that span two databases. Each transaction takes its first locks, waits until all have done so, and
 * then asks for its next ones.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DeadlockContract {

    private static final int CONNECTIONS = 4;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger rows = new AtomicInteger(100);
    private String[] properties;
    private RunningService service;

    abstract String newDatabase();

    private record Transfer(RunningService instance, Runnable first, Runnable second) {}

    @BeforeAll
    void start(@TempDir Path root) {
        properties = new String[] {
            "spring.datasource.url=" + newDatabase(),
            "stock.jdbc-url=" + newDatabase(),
            "assent.initiator.timeout=2m",
            "assent.participant.connections=" + CONNECTIONS,
            "assent.files.root=" + root,
            "assent.files.lock-timeout=1m"
        };
        service = new RunningService(List.of(), properties);
        for (JdbcTemplate database : List.of(service.shop(), service.stock())) {
            database.execute("CREATE TABLE counter (id INT PRIMARY KEY, total INT)");
            IntStream.range(0, 4).forEach(id -> database.update("INSERT INTO counter VALUES (?, 0)", id));
        }
    }

    @AfterAll
    void stop() {
        threads.shutdown();
        service.close();
    }

    @Test
    void oppositeTransfersHaveOneVictimWhoseErrorNamesTheCycle() throws Exception {
        int shopBefore = total(service.shop());
        int stockBefore = total(service.stock());

        assertOneVictim(transfer(shop(1), stock(1)), transfer(stock(1), shop(1)))
                .hasMessageContainingAll("waits at shop for a lock of", "waits at stock for a lock of");

        assertThat(List.of(total(service.shop()) - shopBefore, total(service.stock()) - stockBefore))
                .containsOnly(1);
    }

    @Test
    void cycleOfFourWithABystanderHasOneVictim() throws Exception {
        assertOneVictim(
                transfer(() -> {}, shop(1)),
                transfer(shop(1), stock(1)),
                transfer(stock(1), shop(2)),
                transfer(shop(2), stock(2)),
                transfer(stock(2), shop(1)));
    }

    @Test
    void cycleThroughTwoInstancesHasOneVictim() throws Exception {
        try (RunningService other = new RunningService(List.of(), properties)) {
            assertOneVictim(
                    transfer(shop(1), stock(1)),
                    new Transfer(
                            other,
                            () -> other.work().stock(() -> add(other.stock(), 1)),
                            () -> other.work().shop(() -> add(other.shop(), 1))));
        }
    }

    @Test
    void cycleThroughBranchesThatPreparedEarlyHasOneVictim() throws Exception {
        Runnable prepare = () -> service.bean(LocalBranches.class).prepare(TransactionContext.current());

        assertOneVictim(transfer(both(shop(1), prepare), stock(1)), transfer(both(stock(1), prepare), shop(1)));
    }

    @Test
    void cycleThroughAFileLockHasOneVictim() throws Exception {
        assertOneVictim(transfer(file("a"), stock(1)), transfer(stock(1), file("a")));
        service.awaitActions();
        assertOneVictim(transfer(file("a"), file("b")), transfer(file("b"), file("a")));
        service.awaitActions();
    }

    @Test
    void cycleThroughAFullPoolHasOneVictim() throws Exception {
        Stream<Transfer> holders = Stream.generate(() -> transfer(both(this::addStockRow, this::addShopRow), stock(1)))
                .limit(CONNECTIONS + 1);

        assertOneVictim(Stream.concat(holders, Stream.of(transfer(stock(1), this::addShopRow)))
                        .toArray(Transfer[]::new))
                .hasMessageContaining("waits at shop for a connection of");
    }

    @Test
    void transfersThatFillBothPoolsAllCommit() throws Exception {
        Stream<Transfer> outgoing = Stream.generate(() -> transfer(this::addShopRow, this::addStockRow))
                .limit(CONNECTIONS);
        Stream<Transfer> incoming = Stream.generate(() -> transfer(this::addStockRow, this::addShopRow))
                .limit(10);

        assertThat(failuresOf(Stream.concat(outgoing, incoming).toArray(Transfer[]::new)))
                .isEmpty();
    }

    @Test
    void moreTransfersThanConnectionsOnOneRowAllCommit() throws Exception {
        assertThat(failuresOf(Stream.generate(() -> transfer(() -> {}, both(shop(3), stock(3))))
                        .limit(20)
                        .toArray(Transfer[]::new)))
                .isEmpty();
    }

    @Test
    void longWaitWithoutACycleIsReportedButNotAborted() throws Exception {
        InProcessCoordinator coordinator = service.bean(InProcessCoordinator.class);
        int before = coordinator.reports();
        Runnable hold = () -> RunningService.eventually().until(() -> coordinator.reports() > before + 6);

        assertThat(failuresOf(transfer(shop(1), hold), transfer(stock(1), shop(1))))
                .isEmpty();
    }

    @Test
    void branchWithoutAConflictIsNotReported() {
        WaitSource waits = service.bean(ParticipantDatabase.Opened.class).waits();

        service.commit(both(
                shop(1),
                () -> RunningService.eventually()
                        .during(Duration.ofMillis(300))
                        .failFast(() -> !waits.observe().isEmpty())
                        .until(() -> waits.observe().isEmpty())));
    }

    /** Causes a deadlock, and returns the name of the database as its victim reads it after the error. */
    List<String> databaseNamesReadByVictims() throws Exception {
        List<String> names = new CopyOnWriteArrayList<>();
        assertOneVictim(
                transfer(shop(1), () -> service.work().stock(() -> addOrReadName(service.stock(), names))),
                transfer(stock(1), () -> service.work().shop(() -> addOrReadName(service.shop(), names))));
        return names;
    }

    private static void addOrReadName(JdbcTemplate database, List<String> names) {
        try {
            add(database, 1);
        } catch (DataAccessException e) {
            names.add(database.execute((Connection own) -> own.getMetaData().getDatabaseProductName()));
            throw e;
        }
    }

    private AbstractThrowableAssert<?, Throwable> assertOneVictim(Transfer... transfers) throws Exception {
        List<Throwable> failures = failuresOf(transfers);
        assertThat(failures).hasSize(1);
        return assertThat(failures.getFirst()).isInstanceOf(DistributedDeadlockException.class);
    }

    private List<Throwable> failuresOf(Transfer... transfers) throws InterruptedException {
        Phaser holding = new Phaser(transfers.length);
        List<Callable<Object>> tasks = Stream.of(transfers)
                .map(transfer ->
                        Executors.callable(() -> transfer.instance().work().distributed(() -> {
                            try {
                                transfer.first().run();
                            } finally {
                                holding.arriveAndAwaitAdvance();
                            }
                            transfer.second().run();
                        })))
                .toList();
        return threads.invokeAll(tasks).stream()
                .filter(task -> task.state() == Future.State.FAILED)
                .map(Future::exceptionNow)
                .toList();
    }

    private Transfer transfer(Runnable first, Runnable second) {
        return new Transfer(service, first, second);
    }

    private static Runnable both(Runnable first, Runnable second) {
        return () -> {
            first.run();
            second.run();
        };
    }

    private Runnable shop(int row) {
        return () -> service.work().shop(() -> add(service.shop(), row));
    }

    private Runnable stock(int row) {
        return () -> service.work().stock(() -> add(service.stock(), row));
    }

    private void addShopRow() {
        service.work().shop(() -> insert(service.shop()));
    }

    private void addStockRow() {
        service.work().stock(() -> insert(service.stock()));
    }

    private Runnable file(String name) {
        return () -> service.bean(TransactionalFiles.class).write(name, InputStream.nullInputStream());
    }

    private void insert(JdbcTemplate database) {
        database.update("INSERT INTO counter VALUES (?, 0)", rows.incrementAndGet());
    }

    private static void add(JdbcTemplate database, int row) {
        database.update("UPDATE counter SET total = total + 1 WHERE id = ?", row);
    }

    private static int total(JdbcTemplate database) {
        return database.queryForObject("SELECT SUM(total) FROM counter", Integer.class);
    }
}
