package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log.BatchId;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftClientReply;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the submission of record batches to the Raft log. Each batch gets exactly one result, and is reported as
 * rejected only if it cannot be in the log.
 */
class BatchSubmitterTest {

    private static final LogEntry.Origin THIS_RUN = new LogEntry.Origin("n1", 1);
    private static final BatchId BATCH = new BatchId(1_001);

    private final FakeEngine engine = new FakeEngine();
    private final List<String> reported = new CopyOnWriteArrayList<>();
    private final BatchSubmitter submitter = new BatchSubmitter(
            "0",
            THIS_RUN,
            2,
            engine,
            (id, verdict) -> reported.add(verdict.name().toLowerCase(Locale.ROOT) + " " + id.number()));

    @AfterEach
    void close() {
        submitter.close();
    }

    @Test
    void aBatchThatFailsBeforeItIsAppendedIsRejected() {
        start();
        submitter.append(BATCH, 1, List.of());
        engine.submitted().response.completeExceptionally(new IOException("not the leader"));

        eventually().untilAsserted(() -> assertThat(reported).containsExactly("rejected 1001"));
        eventually().untilAsserted(() -> assertThat(submitter.size()).isZero());
    }

    @Test
    void aBatchThatFailsAfterItIsAppendedHasAnUnknownResult() {
        start();
        submitter.append(BATCH, 1, List.of());
        Submitted submitted = engine.submitted();
        assertThat(submitter.findPending(submitted.number).markAppended()).isTrue();
        submitted.response.completeExceptionally(new IOException("not the leader"));

        eventually().untilAsserted(() -> assertThat(reported).containsExactly("unknown 1001"));
    }

    @Test
    void aBatchThatTimesOutInTheQueueIsRejectedAndNeverSubmitted() {
        submitter.append(BATCH, 1, List.of());
        submitter.abandonOlderThan(-1);
        start();
        submitter.append(new BatchId(1_002), 1, List.of());

        assertThat(reported).containsExactly("rejected 1001");
        assertThat(engine.submitted().number).isEqualTo(2);
    }

    @Test
    void aSubmittedBatchThatTimesOutIsRejectedAndCanNoLongerBeAppended() {
        start();
        submitter.append(BATCH, 1, List.of());
        PendingBatch batch = submitter.findPending(engine.submitted().number);
        submitter.abandonOlderThan(-1);

        assertThat(reported).containsExactly("rejected 1001");
        assertThat(batch.markAppended()).isFalse();
    }

    @Test
    void anAppendedBatchThatTimesOutIsReportedAsUnknownAndNeverAsApplied() {
        start();
        submitter.append(BATCH, 1, List.of());
        Submitted submitted = engine.submitted();
        submitter.findPending(submitted.number).markAppended();
        submitter.abandonOlderThan(-1);

        assertThat(reported).containsExactly("unknown 1001");
        assertThat(submitter.completeApplied(submitted.entry)).isNull();
    }

    @Test
    void anEntryFromAnotherProcessDoesNotCompleteAPendingBatch() {
        start();
        submitter.append(BATCH, 1, List.of());
        Submitted submitted = engine.submitted();
        submitter.findPending(submitted.number).markAppended();

        assertThat(submitter.completeApplied(
                        new LogEntry(new LogEntry.Origin("n1", 2), submitted.number, 1, List.of())))
                .isNull();
        assertThat(submitter.completeApplied(
                        new LogEntry(new LogEntry.Origin("n2", 1), submitted.number, 1, List.of())))
                .isNull();
        assertThat(submitter.completeApplied(submitted.entry).id()).isEqualTo(BATCH);
        submitted.response.completeExceptionally(new IOException("too late"));
        assertThat(reported).isEmpty();
    }

    @Test
    void rejectsABatchBeyondThePendingLimit() {
        submitter.append(new BatchId(1), 1, List.of());
        submitter.append(new BatchId(2), 1, List.of());
        submitter.append(new BatchId(3), 1, List.of());

        assertThat(reported).containsExactly("rejected 3");
    }

    @Test
    void closingRejectsQueuedAndLaterBatches() {
        submitter.append(new BatchId(1), 1, List.of());
        submitter.close();
        submitter.append(new BatchId(2), 1, List.of());

        assertThat(reported).containsExactly("rejected 1", "rejected 2");
    }

    @Test
    void reportsACrashOfTheSubmitterThread() {
        engine.outOfMemory = true;
        start();
        submitter.append(BATCH, 1, List.of());

        eventually().untilAsserted(() -> assertThat(reported).containsExactly("crashed"));
    }

    private void start() {
        submitter.start((thread, failure) -> reported.add("crashed"));
    }

    private record Submitted(long number, LogEntry entry, CompletableFuture<RaftClientReply> response) {}

    private static final class FakeEngine implements BatchSubmitter.Engine {

        private final BlockingQueue<Submitted> all = new LinkedBlockingQueue<>();
        private volatile boolean outOfMemory;

        @Override
        public CompletableFuture<RaftClientReply> submit(long number, byte[] entry) {
            if (outOfMemory) {
                throw new OutOfMemoryError();
            }
            Submitted submitted = new Submitted(number, LogEntry.ofBytes(entry), new CompletableFuture<>());
            all.add(submitted);
            return submitted.response;
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        Submitted submitted() {
            try {
                Submitted next = all.poll(60, TimeUnit.SECONDS);
                assertThat(next).as("a submitted batch").isNotNull();
                return next;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
