package io.assent.coordinator.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import io.assent.coordinator.history.HistoryProperties.Selection;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Timeline.Event;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.HeuristicOutcome;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.unit.DataSize;

/** Tests that finished transactions stay readable, and that storage failures never reach the caller. */
@SystemTest
class HistoryTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long NOW = 1_769_860_800_000L;
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);
    private static final Timeline TIMELINE = new Timeline(
            List.of(
                    new Event(NOW, Timeline.Type.BEGUN, null, null),
                    new Event(NOW + 17, Timeline.Type.VOTED, "bank-a", "YES")),
            true);

    @TempDir
    private Path directory;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final List<History> opened = new ArrayList<>();

    @AfterEach
    void close() throws InterruptedException {
        for (History history : opened) {
            history.destroy();
        }
    }

    private History open(Selection selection, Path data) {
        return open(selection, data, DataSize.ofBytes(0));
    }

    private History open(Selection selection, Path data, DataSize minFree) {
        return open(selection, data, minFree, TIMEOUT);
    }

    private History open(Selection selection, Path data, DataSize minFree, Duration scanTimeout) {
        History history = new History(
                new HistoryProperties(selection, Duration.ofDays(7), DataSize.ofMegabytes(100), minFree),
                new NodeProperties("n1", data),
                new SteadyClock(),
                meters,
                new History.Timeouts(scanTimeout, TIMEOUT));
        opened.add(history);
        return history;
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(TIMEOUT);
    }

    private static TransactionId id(long number) {
        return id(0, number);
    }

    private static TransactionId id(int group, long number) {
        return TransactionId.issue(new TransactionId.Birth(group, 1, 1, number), Protocol.TWO_PHASE, 1, KEY);
    }

    /** Returns an aborted transaction if a reason is given, and a committed transaction otherwise. */
    private static Transaction ended(long number, @Nullable AbortReason reason, HeuristicOutcome... heuristics) {
        return ended(id(number), reason, heuristics);
    }

    private static Transaction ended(TransactionId id, @Nullable AbortReason reason, HeuristicOutcome... heuristics) {
        boolean committed = reason == null;
        long number = id.sequence();
        return new Transaction(
                id,
                committed ? Transaction.State.COMMITTED : Transaction.State.ABORTED,
                committed ? Outcome.COMMITTED : Outcome.ABORTED,
                reason,
                List.of(heuristics),
                List.of(new Transaction.Branch(
                        "bank-a", "http://127.0.0.1:1/a", null, Transaction.BranchState.COMMITTED, Vote.YES, 2, null)),
                new Transaction.Description("transfer", "shöp", Map.of("order", "17")),
                1,
                NOW + number,
                NOW + 30_000,
                committed ? NOW + number + 20 : 0, // An abort before the prepare phase has no decision time.
                NOW + number + 40);
    }

    private double dropped(String outcome) {
        return meters.get("assent.history.dropped")
                .tag("outcome", outcome)
                .counter()
                .count();
    }

    private static List<TransactionId> newestFirst(History history) {
        List<TransactionId> seen = new ArrayList<>();
        assertThat(history.look(0, Long.MAX_VALUE, any -> true, (ListedTransaction listed) -> seen.add(listed.id())))
                .isTrue();
        return seen;
    }

    @Test
    void readsTheNewestEntriesAlthoughASearchWouldTimeOut() {
        History history = open(Selection.ALL, directory, DataSize.ofBytes(0), Duration.ZERO);
        history.add(ended(1, null), () -> TIMELINE);
        await().until(() -> history.find(id(1)).isPresent());
        List<TransactionId> seen = new ArrayList<>();

        assertThat(history.look(0, Long.MAX_VALUE, any -> true, listed -> seen.add(listed.id())))
                .isFalse();
        assertThat(history.readNewest(10, listed -> seen.add(listed.id()))).isTrue();

        assertThat(seen).containsExactly(id(1));
    }

    @Test
    void aServicesReadFindsAnOldEntryBehindTheBatchesOfOtherGroups() throws InterruptedException {
        for (int number = 0; number <= History.MAX_BATCHES_PER_READ; number++) {
            History history = open(Selection.ALL, directory);
            history.add(ended(id(0, number), null), () -> TIMELINE);
            history.add(ended(id(1, number), null), () -> TIMELINE);
            history.destroy();
        }

        assertThat(open(Selection.ALL, directory).findTransaction(id(1, 0))).isPresent();
    }

    @Test
    void aServicesReadFindsAnEntryBehindManyBatchesOfItsGroupThatSpanItsId() {
        try (HistoryStore store = new HistoryStore(directory, 0)) {
            for (int distance = 0; distance <= History.MAX_BATCHES_PER_READ; distance++) {
                store.write(
                        List.of(
                                new FinishedTransaction(ended(id(0, 100 - distance), null), TIMELINE),
                                new FinishedTransaction(ended(id(0, 101 + distance), null), TIMELINE)),
                        System.currentTimeMillis());
            }
        }

        assertThat(open(Selection.ALL, directory).findTransaction(id(0, 100))).isPresent();
    }

    @Test
    void aServicesReadIsLimitedToTheNewestBatchesThatSpanSeveralGroups() {
        try (HistoryStore store = new HistoryStore(directory, 0)) {
            for (int number = 0; number <= History.MAX_BATCHES_PER_READ; number++) {
                store.write(
                        List.of(
                                new FinishedTransaction(ended(id(0, number), null), TIMELINE),
                                new FinishedTransaction(ended(id(1, number), null), TIMELINE)),
                        System.currentTimeMillis());
            }
        }
        History history = open(Selection.ALL, directory);

        assertThat(history.findTransaction(id(1, 1))).isPresent();
        assertThat(history.findTransaction(id(1, 0))).isEmpty();
        assertThat(history.find(id(1, 0))).isPresent();
    }

    @Test
    void finishedTransactionsSurviveARestart() throws InterruptedException {
        History before = open(Selection.ALL, directory);
        Transaction aborted = ended(2, AbortReason.ofBranch(AbortReason.Code.VOTE_NO, "bank-a", "no funds"));
        before.add(ended(1, null), () -> TIMELINE);
        before.add(aborted, () -> TIMELINE);
        before.destroy();

        History after = open(Selection.ALL, directory);

        assertThat(after.find(id(1))).contains(new FinishedTransaction(ended(1, null), TIMELINE));
        assertThat(after.find(id(2))).contains(new FinishedTransaction(aborted, TIMELINE));
        assertThat(after.find(id(3))).isEmpty();
        assertThat(newestFirst(after)).containsExactly(id(2), id(1));
    }

    @Test
    void anAddedTransactionBecomesReadableWithoutAShutdown() {
        History history = open(Selection.ALL, directory);

        history.add(ended(1, null), () -> TIMELINE);

        await().untilAsserted(() -> assertThat(history.find(id(1))).isPresent());
    }

    @Test
    void returnsTheLatestEntryAfterAHeuristicOutcomeIsResolved() throws InterruptedException {
        HeuristicOutcome open = new HeuristicOutcome("bank-a", HeuristicKind.ROLLBACK, false);
        HeuristicOutcome resolved = new HeuristicOutcome("bank-a", HeuristicKind.ROLLBACK, true);
        History history = open(Selection.NOTABLE, directory);
        history.add(ended(1, null, open), () -> TIMELINE);
        history.add(ended(1, null, resolved), () -> TIMELINE);
        history.destroy();

        assertThat(history.find(id(1)).orElseThrow().transaction().heuristics()).containsExactly(resolved);
        assertThat(history.find(id(1)).orElseThrow().reportedTimeline().complete())
                .isTrue();
        List<Transaction> seen = new ArrayList<>();
        history.look(
                0,
                Long.MAX_VALUE,
                any -> true,
                listed -> seen.add(listed.situation().get().transaction()));
        assertThat(seen).allSatisfy(one -> assertThat(one.heuristics()).containsExactly(resolved));
    }

    @Test
    void reportsTheTimelineOfAnUnresolvedHeuristicOutcomeAsIncomplete() {
        HeuristicOutcome open = new HeuristicOutcome("bank-a", HeuristicKind.ROLLBACK, false);

        Timeline reported = new FinishedTransaction(ended(1, null, open), TIMELINE).reportedTimeline();

        assertThat(reported).isEqualTo(new Timeline(TIMELINE.events(), false));
    }

    @Test
    void notableModeKeepsTimeoutsButSkipsCommitsAndRequestedAborts() throws InterruptedException {
        History history = open(Selection.NOTABLE, directory);
        history.add(ended(1, null), () -> TIMELINE);
        history.add(ended(2, AbortReason.of(AbortReason.Code.INITIATOR)), () -> TIMELINE);
        history.add(ended(3, AbortReason.of(AbortReason.Code.TIMEOUT)), () -> TIMELINE);
        history.destroy();

        assertThat(newestFirst(history)).containsExactly(id(3));
    }

    @Test
    void rejectsABatchWithAnyFlippedBit() {
        byte[] batch = BatchWriter.write(List.of(
                new FinishedTransaction(ended(1, null), TIMELINE), new FinishedTransaction(ended(2, null), TIMELINE)));

        for (int bit = 0; bit < batch.length * 8; bit++) {
            byte[] damaged = batch.clone();
            damaged[bit / 8] ^= (byte) (1 << bit % 8);
            assertThatRuntimeException().as("bit " + bit).isThrownBy(() -> BatchReader.read(damaged));
        }
        assertThat(BatchReader.read(Arrays.copyOf(batch, batch.length - Integer.BYTES)))
                .as("a batch of an earlier release has no checksum")
                .isEqualTo(BatchReader.read(batch));
    }

    @Test
    void rejectsAStringThatIsLongerThanItsBatch() {
        byte[] damaged = {BatchWriter.VERSION, 1, -1, -1, -1, -1, 7};

        assertThatIllegalArgumentException()
                .isThrownBy(() -> BatchReader.read(damaged))
                .withMessageContaining("Invalid string length 2147483647");
    }

    @Test
    void createsNoFileWhenRecordingIsDisabled() throws InterruptedException {
        History history = open(Selection.NONE, directory);
        history.add(ended(3, AbortReason.of(AbortReason.Code.TIMEOUT)), () -> TIMELINE);
        history.destroy();

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void renamesACorruptFileAndStartsANewFile() throws IOException, InterruptedException {
        Files.writeString(directory.resolve("history.mv.db"), "no database".repeat(1_000));
        History history = open(Selection.ALL, directory);

        history.add(ended(1, null), () -> TIMELINE);
        history.destroy();

        assertThat(history.find(id(1))).isPresent();
        assertThat(directory.resolve("history.broken")).content().startsWith("no database");
        assertThat(dropped("committed")).isZero();
    }

    @Test
    void dropsEntriesAndKeepsTheFileWhenAnotherProcessHasLockedIt() throws IOException, InterruptedException {
        Path output = directory.resolve("said");
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        "org.h2.tools.Shell",
                        "-url",
                        "jdbc:h2:file:" + directory.toAbsolutePath().resolve("history"),
                        "-user",
                        "sa",
                        "-password",
                        "")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            await().until(() -> Files.readString(output).contains("sql>"));
            History history = open(Selection.ALL, directory);

            history.add(ended(1, null), () -> TIMELINE);

            await().untilAsserted(() -> assertThat(dropped("committed")).isOne());
            assertThat(directory.resolve("history.broken")).doesNotExist();
        } finally {
            other.destroyForcibly().waitFor();
        }
    }

    @Test
    void recreatesTheFileIfItIsDeletedWhileInUse() throws IOException {
        History history = open(Selection.ALL, directory);
        history.add(ended(1, null), () -> TIMELINE);
        await().until(() -> history.find(id(1)).isPresent());

        Files.delete(directory.resolve("history.mv.db"));
        assertThat(history.find(id(1))).isEmpty();
        history.add(ended(2, null), () -> TIMELINE);

        await().until(() -> history.find(id(2)).isPresent());
        assertThat(directory.resolve("history.mv.db")).exists();
    }

    @Test
    void countsATransactionAsDroppedWhenTheWriteFails() throws IOException, InterruptedException {
        Path file = Files.writeString(directory.resolve("file"), "no directory");
        History history = open(Selection.ALL, file);

        history.add(ended(1, null), () -> TIMELINE);
        history.destroy();

        assertThat(dropped("committed")).isOne();
        assertThat(history.find(id(1))).isEmpty();
    }

    @Test
    void writesNothingWhenFreeDiskSpaceIsBelowTheMinimum() throws InterruptedException {
        History history = open(Selection.ALL, directory, DataSize.ofTerabytes(1_000_000));

        history.add(ended(1, null), () -> TIMELINE);
        history.destroy();

        assertThat(dropped("committed")).isOne();
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void dropsCommitsBeforeAbortsWhenTheWriterFallsBehind() {
        History history = open(Selection.ALL, directory);
        CountDownLatch busy = new CountDownLatch(1);
        CountDownLatch free = new CountDownLatch(1);
        history.add(ended(0, null), () -> {
            busy.countDown();
            await().until(() -> free.getCount() == 0);
            return TIMELINE;
        });
        await().until(() -> busy.getCount() == 0);

        for (int number = 1; dropped("committed") == 0; number++) {
            history.add(ended(number, null), () -> TIMELINE);
        }
        history.add(ended(1_000_000, AbortReason.of(AbortReason.Code.TIMEOUT)), () -> TIMELINE);
        assertThat(dropped("aborted")).isZero();
        free.countDown();

        await().untilAsserted(() -> assertThat(history.find(id(1_000_000))).isPresent());
    }

    @Test
    void prunesTheOldestEntriesBeyondTheAgeOrSizeLimit() {
        try (HistoryStore store = new HistoryStore(directory, 0)) {
            for (int batch = 0; batch < 60; batch++) {
                int first = batch * 100;
                store.write(
                        IntStream.range(first, first + 100)
                                .mapToObj(number -> new FinishedTransaction(ended(number, null), TIMELINE))
                                .toList(),
                        NOW + batch);
            }

            store.prune(NOW + 20, Long.MAX_VALUE);
            assertThat(store.find(id(1_999))).isEmpty();
            assertThat(store.find(id(2_000))).isPresent();
        }
        try (HistoryStore store = new HistoryStore(directory, 0)) { // Reopening flushes the file, whose size counts.
            store.prune(0, 100_000);
            assertThat(store.find(id(2_000))).isEmpty();
            assertThat(store.find(id(5_999))).isPresent();
        }
    }

    @Test
    void aDeadlockVictimIsNotableAndItsReasonIsStoredByName() throws InterruptedException {
        Transaction victim = ended(1, new AbortReason(AbortReason.Code.DEADLOCK, null, "the cycle"));
        FinishedTransaction stored = new FinishedTransaction(victim, TIMELINE);
        History before = open(Selection.ALL, directory);
        before.add(victim, () -> TIMELINE);
        before.destroy();

        assertThat(open(Selection.ALL, directory).find(id(1))).contains(stored);
        assertThat(FinishedTransaction.isNotable(victim)).isTrue();
        assertThat(BatchWriter.write(List.of(stored)))
                .asString(StandardCharsets.ISO_8859_1)
                .contains("DEADLOCK");
    }
}
