package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.ConsistentReads;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.bank.FailedTransfers;
import io.assent.benchmarks.bank.Orders;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.DelayedNetwork;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Two banks that run the same program, each with a database of its own. */
final class BankPair implements AutoCloseable {

    /** Describes the pairs that fail {@link #passesAudit}. */
    static final String FAILED_AUDITS = "pairs of services with a changed total or a partial order";

    private static final Duration COMPLETION_TIMEOUT = Duration.ofSeconds(10);

    private final HttpCalls http = new HttpCalls(Settings.MAX_CALLERS);
    private final FailedTransfers failures = new FailedTransfers();
    private final LongAdder committed = new LongAdder();
    private final List<BankDatabase> databases;
    private final Banks banks;
    private final Orders orders;
    private final Path directory;

    /** Starts the databases and the banks, with their data and logs in a new directory. No database is delayed. */
    BankPair(
            Engine engine,
            BankProgram program,
            List<URI> coordinators,
            @Nullable DelayedNetwork network,
            Path directory)
            throws IOException {
        TransferStage.makeTraversable(Files.createDirectory(directory));
        this.directory = directory;
        databases = Banks.NAMES.stream()
                .map(name -> Databases.start(engine, name, program.pinning(), directory))
                .toList();
        if (network != null) {
            BankDatabase.serversOf(databases)
                    .forEach(server -> network.exempt(server.url().getPort()));
        }
        banks = Banks.start(program, databases, coordinators, new Control(), directory);
        orders = new Orders(http, banks.urls(), failures);
    }

    /** Starts callers that send their requests to the route. */
    ClosedLoop start(String route, TransferLoad load) {
        return new ClosedLoop(workload(route, load), load.callers(), (attempt, ended) -> {
            if (attempt.isCommitted()) {
                committed.increment();
            }
        });
    }

    /** Begins ordinary distributed transactions for some time, and returns when all have ended. */
    void burst(TransferLoad load, Duration time, Tally tally) {
        String route = TransferFixture.Approach.ASSENT.route(load.operation());
        ClosedLoop.burst(workload(route, load), load.callers(), time, tally);
    }

    private Workload workload(String route, TransferLoad load) {
        return switch (load.operation()) {
            case TRANSFERS -> new Transfers(http, banks.urls(), route, load.contended(), failures);
            case ORDERS -> orders.to(route);
        };
    }

    Workload consistentReads() {
        return new ConsistentReads(http, banks.urls(), failures);
    }

    void logStatements() throws IOException {
        for (BankDatabase database : databases) {
            Databases.logStatements(database, directory);
        }
    }

    List<URI> urls() {
        return banks.urls();
    }

    /** Returns the number of transactions that have committed since the start. */
    long committed() {
        return committed.sum();
    }

    List<BankDatabase> databases() {
        return databases;
    }

    Duration cpuOfBanks() {
        return banks.cpu();
    }

    Duration cpuOfDatabases() {
        return databases.stream().map(Databases::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    /** Returns whether the total balance is unchanged and every order is complete, once all transactions have ended. */
    boolean passesAudit() {
        return Polling.within(COMPLETION_TIMEOUT, () -> banks.isTotalUnchanged() && orders.areComplete());
    }

    List<String> describeFailures() {
        return failures.describe();
    }

    @Override
    public void close() throws IOException {
        banks.close();
        databases.forEach(BankDatabase::close);
        http.close();
    }
}
