package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how log records are batched before they are appended. Times are in milliseconds. */
class AppendPipelineTest {

    private static final int MAX_IN_FLIGHT = 8;
    private static final int MAX_RECORDS = 128;

    private final LeaderFixture.ScriptedLog log = new LeaderFixture.ScriptedLog();
    private final AppendPipeline pipeline = new AppendPipeline(log, log.term);

    private static TransactionId id(long sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(0, 1, 1, sequence),
                Protocol.TWO_PHASE,
                1,
                new IncarnationKey(new byte[IncarnationKey.LENGTH]));
    }

    private static LogRecord aborted(long sequence) {
        return new LogRecord.Aborted(id(sequence));
    }

    private static LogRecord large(long sequence) {
        List<Member> members = IntStream.range(0, 64)
                .mapToObj(i -> Member.of("p" + i, "http://127.0.0.1/" + "u".repeat(1_000))
                        .withVote(Vote.YES))
                .toList();
        return new LogRecord.Decided(id(sequence), members, 1);
    }

    private static LogRecord acknowledged(long sequence) {
        return new LogRecord.Acknowledged(id(sequence), List.of("a", "b"));
    }

    @Test
    void appendsAwaitedRecordsImmediatelyAndCollectsThemOnlyAtTheInFlightLimit() {
        for (int i = 0; i < MAX_IN_FLIGHT + 2; i++) {
            pipeline.add(aborted(i));
            pipeline.flush(0);
        }
        assertThat(log.pending)
                .hasSize(MAX_IN_FLIGHT)
                .allSatisfy(batch -> assertThat(batch.records()).hasSize(1));

        pipeline.finish(log.pending.remove().id());
        pipeline.flush(0);

        assertThat(log.pending.getLast().records()).containsExactly(aborted(MAX_IN_FLIGHT), aborted(MAX_IN_FLIGHT + 1));
    }

    private void addRows(int count) {
        for (int i = 0; i < count; i++) {
            pipeline.add(SagaRows.advanceRetentionTime(i, i + 1L), new CompletableFuture<>());
        }
    }

    @Test
    void doesNotDelayTheChangesOfRowsOfASingleCaller() {
        for (int i = 0; i < 3; i++) {
            addRows(1);
            pipeline.flush(0);
            assertThat(pipeline.finish(log.pending.remove().id())).isNotNull();
        }
    }

    @Test
    void collectsChangesOfRowsForLongerAfterALargerBatch() {
        addRows(5);
        pipeline.flush(0);
        addRows(50);
        pipeline.flush(1);
        assertThat(pipeline.millisUntilFlush(1))
                .as("limit while a batch is in flight")
                .isEqualTo(20);
        pipeline.finish(log.pending.remove().id());
        assertThat(pipeline.millisUntilFlush(1)).isEqualTo(3);

        pipeline.flush(4);
        assertThat(log.pending.getFirst().records()).hasSize(50);
        pipeline.finish(log.pending.remove().id());
        addRows(1);
        pipeline.flush(4);

        assertThat(pipeline.millisUntilFlush(4)).isEqualTo(10);
    }

    @Test
    void collectedChangesOfRowsDoNotDelayATransaction() {
        addRows(50);
        pipeline.flush(0);
        pipeline.finish(log.pending.remove().id());
        addRows(1);
        pipeline.add(aborted(1));

        pipeline.flush(0);

        assertThat(log.pending.getFirst().records()).hasSize(2);
    }

    @Test
    void appendsFullBatchesImmediatelyUpToTheInFlightLimit() {
        for (int i = 0; i < MAX_RECORDS * (MAX_IN_FLIGHT + 1); i++) {
            pipeline.add(aborted(i));
        }
        pipeline.flush(0);

        assertThat(log.pending)
                .hasSize(MAX_IN_FLIGHT)
                .allSatisfy(batch -> assertThat(batch.records()).hasSize(MAX_RECORDS));
        assertThat(pipeline.pendingCount()).isEqualTo(MAX_RECORDS);
        assertThat(pipeline.millisUntilFlush(0)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void delaysANonUrgentRecordUntilAnUrgentRecordArrivesOr20MillisPass() {
        pipeline.add(acknowledged(1));
        pipeline.flush(100);
        assertThat(log.pending).isEmpty();
        assertThat(pipeline.millisUntilFlush(100)).isEqualTo(20);
        pipeline.add(aborted(2));
        pipeline.flush(105);
        assertThat(log.pending.remove().records()).containsExactly(acknowledged(1), aborted(2));

        pipeline.add(acknowledged(3));
        pipeline.flush(200);
        pipeline.add(acknowledged(4));
        pipeline.flush(219);
        assertThat(log.pending).isEmpty();
        pipeline.flush(220);
        assertThat(log.pending.getLast().records()).containsExactly(acknowledged(3), acknowledged(4));
    }

    @Test
    void appendsANonUrgentRecordImmediatelyOnceItIsAwaited() {
        pipeline.add(acknowledged(1));
        pipeline.markAwaited();
        pipeline.flush(0);
        assertThat(log.pending).hasSize(1);
    }

    @Test
    void aBatchNeverExceedsTheMaximumLogEntrySize() {
        for (int i = 0; i < 40; i++) {
            pipeline.add(large(i));
        }

        for (int millis = 0; millis < 100; millis += 10) {
            pipeline.flush(millis);
        }

        assertThat(log.pending)
                .hasSize(MAX_IN_FLIGHT)
                .allSatisfy(batch -> assertThat(LogRecordCodec.encode(batch.records()))
                        .hasSizeLessThan(Log.MAX_ENTRY_BYTES - 1_024));
    }

    @Test
    void anEncodedRecordNeverExceedsItsEstimatedSize() {
        Member member = new Member(
                "p".repeat(64), "u", "f", List.of(Protocol.values()), true, "t", Integer.MAX_VALUE, Vote.READ_ONLY);
        List<LogRecord> records = List.of(
                large(1),
                aborted(2),
                new LogRecord.Adopted(id(3)),
                new LogRecord.Enrolled(id(4), null, 1, 1, "k".repeat(128), "d".repeat(64)),
                new LogRecord.Enrolled(id(5), List.of(member, member), 1, 1, null, null),
                new LogRecord.Enlisted(id(5), List.of(member, member), 1, 1),
                new LogRecord.OnePhase(id(6), member, 1, 1),
                new LogRecord.OnePhaseResult(id(7), Outcome.COMMITTED, 1),
                new LogRecord.Acknowledged(id(8), List.of("p".repeat(64), "q".repeat(64))),
                new LogRecord.HeuristicResolved(id(9), "p".repeat(64), "o".repeat(64)));

        assertThat(records)
                .allSatisfy(record -> assertThat(LogRecordCodec.encode(List.of(record)))
                        .hasSizeLessThanOrEqualTo(AppendPipeline.sizeOf(record)));
    }

    @Test
    void appendsRetriedRecordsFirstAndInTheirOriginalOrder() {
        pipeline.add(aborted(1));
        pipeline.add(aborted(2));
        pipeline.flush(0);
        pipeline.add(aborted(3));
        AppendPipeline.Batch batch = pipeline.finish(log.pending.remove().id());
        assertThat(batch).isNotNull();

        pipeline.requeue(batch, false, 0);
        pipeline.flush(9);
        assertThat(log.pending).isEmpty();
        pipeline.flush(10);

        assertThat(log.pending.getLast().records()).containsExactly(aborted(1), aborted(2), aborted(3));
    }
}
