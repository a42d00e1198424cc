package io.assent.benchmarks.scaling;

import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.process.Control;
import io.assent.coordinator.store.Checkpoint;
import io.assent.coordinator.store.DiskFacts;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.TransactionStatus;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Adds committed transactions with idempotency keys to the latest checkpoint of a stopped coordinator, which is far
 * faster than running them. Each has a random UUID as its key, two branches, and a request digest of its own.
 */
final class StoreFiller {

    /** The number of transactions that {@link #countMissing} looks up. */
    static final int SAMPLES = 1_000;

    /** The first sequence number, above any that the coordinator has issued in its first term. */
    private static final long FIRST_SEQUENCE = 1L << 30;

    private static final TransactionStatus.Finished COMMITTED = new TransactionStatus.Finished(
            Outcome.COMMITTED, List.of(new MemberVote("orders", Vote.YES), new MemberVote("payments", Vote.YES)));

    private final LogRecord.Founded founded;
    private final Checkpoint origin;

    private record Row(String key, GroupState.KeyedBegin begin) {}

    /** Reads the latest checkpoint of the only group in a data directory. */
    StoreFiller(Path dataDir) throws IOException {
        try (Stream<Path> manifests =
                Files.find(dataDir, 5, (path, attributes) -> path.endsWith(Checkpoint.MANIFEST))) {
            List<Checkpoint> checkpoints = new ArrayList<>();
            for (Path manifest : manifests.toList()) {
                checkpoints.add(Checkpoint.read(Objects.requireNonNull(manifest.getParent())));
            }
            origin = Collections.max(checkpoints, Comparator.comparingLong(Checkpoint::index));
        }
        founded = Objects.requireNonNull(
                GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(origin.state())))
                        .founded());
    }

    /** Returns the key of the transaction with the given number. */
    private static String key(int number) {
        SplittableRandom random = new SplittableRandom(number);
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    /** Returns the id of the transaction with the given number. */
    private TransactionId id(int number) {
        return TransactionId.issue(
                new TransactionId.Birth(0, founded.incarnation(), 1, FIRST_SEQUENCE + number),
                Protocol.TWO_PHASE,
                number,
                founded.key());
    }

    /** Replaces the checkpoint with one that also holds the transactions numbered from 0 to {@code count - 1}. */
    void fill(int count, Path scratch) throws IOException {
        Path filled = scratch.resolve("filled");
        DiskFacts.Settings settings = new DiskFacts.Settings(scratch, 8 << 20, failure -> {});
        // Rows are added in the order in which they are stored, which spares the store most of its compaction.
        CompletableFuture<int[][]> slots = CompletableFuture.supplyAsync(() -> numbersBySlot(count));
        try (DiskFacts facts = DiskFacts.create(scratch.resolve("store"), origin, settings)) {
            for (int number = 0; number < count; number++) {
                facts.putOutcome(new Horizon(1, FIRST_SEQUENCE + number), COMMITTED);
            }
            CompletableFuture<?> written = CompletableFuture.completedFuture(null);
            for (int[] numbers : slots.join()) {
                List<Row> rows = rows(numbers);
                written.join();
                written = CompletableFuture.runAsync(() -> rows.forEach(row -> facts.putKey(row.key(), row.begin())));
            }
            written.join();
            facts.checkpoint(filled, origin.term(), origin.index(), origin.state());
        }
        FileSystemUtils.deleteRecursively(origin.directory());
        Files.move(filled, origin.directory());
    }

    /** Looks up filled transactions by id, and repeats their keys with another request, which must be a conflict. */
    long countMissing(int count, URI node) throws IOException {
        Control control = new Control();
        long missing = 0;
        try (HttpCalls http = new HttpCalls(1)) {
            for (int number : new SplittableRandom(1).ints(SAMPLES, 0, count).toArray()) {
                String outcome = control.get(node.resolve("/v1/transactions/" + id(number)))
                        .orElse("");
                int status = http.post(
                                node.resolve("/v1/transactions"), "{}".getBytes(StandardCharsets.UTF_8), key(number))
                        .status();
                missing += outcome.contains("COMMITTED") && status == ProblemType.IDEMPOTENCY_CONFLICT.status() ? 0 : 1;
            }
        }
        return missing;
    }

    private static int[][] numbersBySlot(int count) {
        short[] slotOf = new short[count];
        int[] sizes = new int[SlotRange.SLOTS];
        for (int number = 0; number < count; number++) {
            slotOf[number] = (short) SlotRange.slotOf(key(number));
            sizes[slotOf[number]]++;
        }
        int[][] slots = Arrays.stream(sizes).mapToObj(int[]::new).toArray(int[][]::new);
        for (int number = 0; number < count; number++) {
            slots[slotOf[number]][--sizes[slotOf[number]]] = number;
        }
        return slots;
    }

    private List<Row> rows(int[] numbers) {
        return Arrays.stream(numbers)
                .mapToObj(number -> new Row(key(number), new GroupState.KeyedBegin(id(number), digest(number))))
                .sorted(Comparator.comparing(Row::key))
                .toList();
    }

    private static String digest(int number) {
        byte[] digest = new byte[32];
        new SplittableRandom(-1L - number).nextBytes(digest);
        return HexFormat.of().formatHex(digest);
    }
}
