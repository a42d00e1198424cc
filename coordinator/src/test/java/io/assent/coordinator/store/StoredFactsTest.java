package io.assent.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupState.KeyedBegin;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.InMemoryFacts;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.RetainedFacts;
import io.assent.protocol.state.SlotKey;
import io.assent.protocol.state.SlotPart;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.TransactionStatus.Finished;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.Mockito;

/**
 * Tests the storage of outcomes and idempotency keys, with the write buffer in front of the database as in a
 * coordinator.
 */
@SystemTest
@Tag("U1")
@Tag("D2")
class StoredFactsTest {

    private static final Finished COMMITTED = new Finished(Outcome.COMMITTED, List.of(new MemberVote("a", Vote.YES)));
    private static final List<SlotRange> SLOTS = List.of(new SlotRange(0, SlotRange.SLOTS - 1));
    private static final Member MEMBER = Member.of("a", "http://a").withVote(Vote.YES);

    @TempDir
    private Path directory;

    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private DiskFacts disk;
    private BufferedFacts facts;
    private int files;

    @BeforeEach
    void open() throws IOException {
        open(null);
    }

    private void open(@Nullable Checkpoint origin) throws IOException {
        disk = DiskFacts.create(nextPath(), origin, new DiskFacts.Settings(directory, 1 << 20, failures::add));
        facts = new BufferedFacts(disk);
    }

    @AfterEach
    void close() {
        disk.close();
    }

    private Path nextPath() {
        return directory.resolve("directory-" + files++);
    }

    private Checkpoint checkpoint(byte[] state) throws IOException {
        flush();
        return disk.checkpoint(nextPath(), 1, files, state);
    }

    private void flush() {
        facts.freeze();
        facts.flush();
    }

    private void reclaimAll() {
        int steps = 0;
        while (disk.reclaim()) {
            assertThat(++steps).isLessThan(10_000);
        }
    }

    private static KeyedBegin begin(long sequence) {
        return new KeyedBegin(TestIds.born(1, sequence), "digest");
    }

    @Test
    void readsMatchAnInMemoryStoreAcrossRandomFlushesCleanupsAndRestarts() throws IOException {
        for (int seed = 0; seed < 4; seed++) {
            close();
            open();
            compareWithTheHeap(new Random(seed), "seed " + seed);
        }
        assertThat(failures).isEmpty();
    }

    @Test
    @Tag("E7")
    void pagingASlotRangeReturnsItsIdempotencyKeysInOrderFromBuffersAndDisk() {
        List<String> all = IntStream.range(0, 900).mapToObj(i -> "key-" + i).toList();
        for (int i = 0; i < all.size(); i++) {
            facts.putKey(all.get(i), begin(i + 1));
            if (i == 300) {
                flush();
            } else if (i == 600) {
                facts.freeze();
            }
        }
        SlotRange slots = new SlotRange(5_000, SlotRange.SLOTS - 1);
        List<String> paged = new ArrayList<>();
        for (int size = 50; size == 50; ) {
            List<SlotKey> page = facts.keys(slots, paged.isEmpty() ? null : paged.getLast(), 50);
            page.forEach(key -> paged.add(key.key()));
            size = page.size();
        }

        assertThat(paged)
                .isEqualTo(all.stream()
                        .filter(key -> slots.contains(SlotRange.slotOf(key)))
                        .sorted(SlotRange.KEY_ORDER)
                        .toList());
    }

    @Test
    @Tag("E8")
    void anImportedKeySurvivesARestartAndExpiresOnlyWithItsOriginalGroup() throws IOException {
        int home = TestIds.GROUP + 1;
        TransactionId foreign =
                TransactionId.issue(new TransactionId.Birth(home, 7, 1, 5), Protocol.TWO_PHASE, 0, TestIds.KEY);
        GroupState state = new GroupState(TestIds.GROUP, facts);
        state.apply(new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, List.of()), 1);
        state.apply(new LogRecord.Version(ClusterVersion.MINIMUM), 1);
        state.apply(
                new LogRecord.Imported(
                        new SlotPart(1, SLOTS.getFirst()), null, List.of(new SlotKey("moved", foreign)), true),
                1);
        state.apply(new LogRecord.Aborted(TestIds.born(1, 9)), 1);
        flush();
        Horizon beyond = new Horizon(1, 9);
        state.apply(new LogRecord.Forgotten(beyond, new BirthMark(1, beyond)), 1);
        flush();
        reclaimAll();
        state = restart(state);
        flush();

        assertThat(state.findByKey("moved")).isEqualTo(new KeyedBegin(foreign, ""));

        state.apply(new LogRecord.HomesAdvanced(new HomeHorizons(new TreeMap<>(Map.of(home, Horizon.of(foreign))))), 1);

        assertThat(state.findByKey("moved")).isNull();
    }

    private void compareWithTheHeap(Random random, String seed) throws IOException {
        GroupState expected = new GroupState(TestIds.GROUP);
        GroupState actual = new GroupState(TestIds.GROUP, facts);
        boolean frozen = false;
        for (int step = 0; step < 3_000; step++) {
            long term = 1L + step / 1_000;
            LogRecord record = randomRecord(random, step % 1_000, term);
            assertThat(actual.apply(record, term)).as(seed).isEqualTo(expected.apply(record, term));
            TransactionId id =
                    TestIds.born(1 + random.nextInt((int) term), Math.max(0, step % 1_000 / 4 - random.nextInt(40)));
            String key = "key-" + random.nextInt(30);
            assertThat(actual.read(id)).as(seed).isEqualTo(expected.read(id));
            assertThat(actual.outcomes(Horizon.of(id), 5)).as(seed).isEqualTo(expected.outcomes(Horizon.of(id), 5));
            assertThat(actual.outcomes(Horizon.NONE, 5)).as(seed).isEqualTo(expected.outcomes(Horizon.NONE, 5));
            assertThat(actual.findByKey(key)).as(seed).isEqualTo(expected.findByKey(key));
            if (random.nextInt(15) == 0) {
                if (frozen) {
                    facts.flush();
                    disk.reclaim();
                } else {
                    facts.freeze();
                }
                frozen = !frozen;
            } else if (!frozen && random.nextInt(500) == 0) {
                assertThat(bytes(actual)).as(seed).isEqualTo(bytes(expected));
                actual = restart(actual);
            }
        }
        assertThat(expected.horizon()).isGreaterThan(Horizon.NONE);
        assertThat(bytes(actual)).as(seed).isEqualTo(bytes(expected));
    }

    private static LogRecord randomRecord(Random random, int step, long term) {
        if (step == 0) {
            // The second term starts with a record that clears the group.
            return new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, term == 2 ? TestIds.INCARNATION : 0, SLOTS);
        }
        long sequence = Math.max(0, step / 4 - random.nextInt(5));
        TransactionId id = TestIds.born(term, sequence);
        Horizon horizon = new Horizon(term, Math.max(0, sequence - 20));
        // A transaction has one key, which later transactions use again.
        String key = "key-" + Long.remainderUnsigned(sequence * sequence, 30);
        return switch (random.nextInt(12)) {
            case 0 -> new LogRecord.Forgotten(horizon, new BirthMark(step, horizon));
            case 1, 2 -> new LogRecord.Enrolled(id, null, 1, 2, key, "digest");
            case 3, 4 -> new LogRecord.Decided(id, List.of(MEMBER), 3);
            case 5, 6, 7 ->
                new LogRecord.Acknowledged(
                        TestIds.born(term, Math.max(0, sequence - random.nextInt(3) * 3L)), List.of("a"));
            default -> new LogRecord.Aborted(TestIds.born(term, Math.max(0, sequence - 4)));
        };
    }

    private GroupState restart(GroupState state) throws IOException {
        Checkpoint checkpoint = Checkpoint.read(
                checkpoint(GroupStateCodec.encodeWithoutFacts(state)).directory());
        close();
        checkpoint.verify();
        open(checkpoint);
        return GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(checkpoint.state())), facts);
    }

    private static byte[] bytes(GroupState state) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        GroupStateCodec.write(state, new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    @Test
    void outcomesAndKeysStayReadableWhileTheBufferIsFlushed() {
        RetainedFacts store = Mockito.spy(new InMemoryFacts());
        BufferedFacts buffered = new BufferedFacts(store);
        List<Object> seen = new ArrayList<>();
        Mockito.doAnswer(call -> {
                    seen.add(buffered.outcome(new Horizon(1, 1)));
                    seen.add(buffered.key("key"));
                    return call.callRealMethod();
                })
                .when(store)
                .putOutcome(new Horizon(1, 1), COMMITTED);
        buffered.putOutcome(new Horizon(1, 1), COMMITTED);
        buffered.putKey("key", begin(1));

        buffered.freeze();
        buffered.flush();

        assertThat(seen).containsExactly(COMMITTED, begin(1));
        assertThat(buffered.totalBytes()).isZero();
        assertThat(buffered.outcome(new Horizon(1, 1))).isEqualTo(COMMITTED);
    }

    @Test
    void aConcurrentReaderNeverMissesAnOutcomeDuringAFlush() throws Exception {
        AtomicLong stored = new AtomicLong();
        facts.putOutcome(new Horizon(1, 0), COMMITTED);
        try (ExecutorService reader = Executors.newSingleThreadExecutor()) {
            Future<?> reading = reader.submit(() -> {
                for (long last = 0; last >= 0; last = stored.get()) {
                    assertThat(facts.outcome(new Horizon(1, last))).isEqualTo(COMMITTED);
                }
            });
            for (int i = 1; i < 20_000 && !reading.isDone(); i++) {
                facts.putOutcome(new Horizon(1, i), COMMITTED);
                stored.set(i);
                flush();
            }
            stored.set(-1);
            reading.get();
        }
    }

    @Test
    void expiredRowsAreDeletedButAKeyThatWasUsedAgainStays() {
        for (int i = 1; i <= 10_000; i++) {
            facts.putKey("key-" + i, begin(i));
            facts.putOutcome(new Horizon(1, i), COMMITTED);
        }
        flush();
        facts.forget(new Horizon(1, 9_998));
        facts.putKey("key-1", begin(10_001));
        flush();

        reclaimAll();

        // Without a horizon, the store shows every row that it still has.
        disk.forget(Horizon.NONE);
        List<Object> rows = new ArrayList<>();
        disk.forEachKey((key, begin) -> rows.add(key));
        disk.forEachOutcome((birth, outcome) -> rows.add(birth.sequence()));
        assertThat(rows).containsExactlyInAnyOrder("key-1", "key-9999", "key-10000", 9_999L, 10_000L);
        assertThat(facts.key("key-1")).isEqualTo(begin(10_001));
    }

    @Test
    void theNumberOfRowsStaysBoundedUnderASteadyLoad() {
        int retained = 2_000;
        for (int i = 1; i <= 10 * retained; i++) {
            facts.putKey("key-" + i, begin(i));
            facts.putOutcome(new Horizon(1, i), COMMITTED);
            if (i % 100 == 0) {
                facts.forget(new Horizon(1, Math.max(0, i - retained)));
                flush();
                reclaimAll();
            }
        }

        disk.forget(Horizon.NONE);
        Set<String> keys = new HashSet<>();
        disk.forEachKey((key, begin) -> keys.add(key));
        assertThat(keys).hasSizeBetween(retained, retained + retained / 8);
    }

    @Test
    void readingADamagedBlockThrowsInsteadOfReportingNoOutcome() throws IOException {
        int count = 20_000;
        for (int i = 1; i <= count; i++) {
            facts.putOutcome(new Horizon(1, i), COMMITTED);
        }
        Checkpoint checkpoint = checkpoint(new byte[1]);
        close();
        StoredFile table = checkpoint.files().stream()
                .max(Comparator.comparingLong(StoredFile::size))
                .orElseThrow();
        byte[] content = Files.readAllBytes(checkpoint.directory().resolve(table.name()));
        content[content.length / 3] ^= 1;
        Files.write(checkpoint.directory().resolve(table.name()), content);
        assertThatIOException().isThrownBy(checkpoint::verify).withMessageContaining(table.name());

        // The tables of a large store are not verified at startup.
        open(checkpoint);
        int errors = 0;
        for (int i = 1; i <= count; i += 50) {
            try {
                assertThat(facts.outcome(new Horizon(1, i))).isEqualTo(COMMITTED);
            } catch (RetainedFacts.UnavailableException e) {
                errors++;
            }
        }

        assertThat(errors).isPositive();
        assertThat(failures).hasSize(errors);
        assertThatExceptionOfType(RetainedFacts.UnavailableException.class)
                .isThrownBy(() -> disk.forEachOutcome((birth, outcome) -> {}));
    }

    @Test
    void readingFromAClosedStoreThrowsWithoutFailingTheNode() {
        facts.putOutcome(new Horizon(1, 1), COMMITTED);
        flush();

        disk.close();

        assertThatExceptionOfType(RetainedFacts.UnavailableException.class)
                .isThrownBy(() -> facts.outcome(new Horizon(1, 1)));
        assertThatExceptionOfType(RetainedFacts.UnavailableException.class).isThrownBy(() -> facts.key("key"));
        assertThat(failures).isEmpty();
    }
}
