package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founding;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.resolved;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that reader threads never see a committed transaction as aborted while another thread applies records. Each
 * transaction commits just before its term ends, so reading the fields in the wrong order would presume an abort (U1).
 */
@SystemTest
@Timeout(120)
@Tag("U1")
class ConcurrentOutcomeReadTest {

    private static final int READERS = 3;

    private final GroupState state = GroupFixtures.founded();
    private final AtomicReference<TransactionId> current = new AtomicReference<>();
    private final CountDownLatch readersStarted = new CountDownLatch(READERS);
    private volatile boolean stopped;

    @Test
    void neverReadsACommitAsAbortedWhileItFinishesAndExpires() throws Exception {
        runWithConcurrentReaders(15_000, (id, term) -> {
            state.apply(decide(id, A), term);
            state.advance(term + 1);
            state.apply(acknowledged(id, "a"), term + 1);
            state.apply(forget(term, id.sequence()), term + 1);
        });
    }

    @Test
    void neverReadsACommitAsAbortedWhileHeuristicReportsReopenIt() throws Exception {
        runWithConcurrentReaders(15_000, (id, term) -> {
            state.apply(enroll(id, A), term);
            state.apply(decide(id, A), term);
            state.advance(term + 1);
            for (int i = 0; i < 3; i++) {
                state.apply(acknowledged(id, "a"), term + 1);
                state.apply(heuristic(id, "a"), term + 1);
                state.apply(resolved(id, "a"), term + 1);
            }
            state.apply(forget(term, id.sequence()), term + 1);
        });
    }

    @Test
    void neverReadsACommitAsAbortedWhileTheGroupIsReinitialized() throws Exception {
        long[] incarnation = {TestIds.INCARNATION};
        runWithConcurrentReaders(15_000, (id, term) -> {
            TransactionId own = TransactionId.issue(
                    new TransactionId.Birth(TestIds.GROUP, incarnation[0], term, 0),
                    Protocol.TWO_PHASE,
                    0,
                    TestIds.KEY);
            current.set(own);
            state.apply(decide(own), term);
            state.advance(term + 1);
            state.apply(founding(incarnation[0] + 1, incarnation[0]), term + 1);
            incarnation[0]++;
        });
    }

    private interface Lifecycle {
        void apply(TransactionId id, long term);
    }

    /** Runs each transaction in its own term while the readers poll its outcome. */
    private void runWithConcurrentReaders(int transactions, Lifecycle lifecycle)
            throws InterruptedException, ExecutionException {
        current.set(TestIds.born(2, 0));
        ExecutorService executor = Executors.newFixedThreadPool(READERS);
        try {
            List<Future<Long>> readers = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                readers.add(executor.submit(this::readUntilStopped));
            }
            assertThat(readersStarted.await(60, TimeUnit.SECONDS)).isTrue();
            for (int i = 0; i < transactions && !stopped; i++) {
                long term = 2 + 2L * i;
                TransactionId id = TestIds.born(term, i % 3);
                current.set(id);
                lifecycle.apply(id, term);
            }
            stopped = true;
            for (Future<Long> reader : readers) {
                assertThat(reader.get()).as("number of reads").isPositive();
            }
        } finally {
            stopped = true;
            executor.shutdown();
            assertThat(executor.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    private long readUntilStopped() {
        long reads = 0;
        readersStarted.countDown();
        do {
            TransactionId id = current.get();
            Status status = OutcomeReader.read(state, null, id).status();
            reads++;
            if (status == Status.ABORTED) {
                stopped = true;
                throw new AssertionError("Committed transaction " + id + " was read as aborted");
            }
        } while (!stopped);
        return reads;
    }
}
