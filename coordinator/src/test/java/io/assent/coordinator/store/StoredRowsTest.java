package io.assent.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.RowStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the rows of a group, with the write buffer in front of the database as in a coordinator. */
class StoredRowsTest {

    private static final int KEYS = 40;

    @TempDir
    private Path directory;

    private final Random random = new Random(1);
    private final TreeMap<Bytes, Bytes> expected = new TreeMap<>();

    private DiskFacts open(String name, @Nullable Checkpoint origin) throws IOException {
        return DiskFacts.create(
                directory.resolve(name), origin, new DiskFacts.Settings(directory, 1 << 20, failure -> {}));
    }

    private Bytes anyKey() {
        return Bytes.of((byte) (5 * random.nextInt(KEYS)));
    }

    private static List<Map.Entry<Bytes, Bytes>> scan(RowStore rows, Bytes from, Bytes to, int limit) {
        List<Map.Entry<Bytes, Bytes>> found = new ArrayList<>();
        rows.scan(from, to, (key, value) -> found.add(Map.entry(key, value)) && found.size() < limit);
        return found;
    }

    private void changeAndCompare(RowStore rows) {
        for (int step = 0; step < 25; step++) {
            Bytes key = anyKey();
            if (random.nextBoolean()) {
                Bytes value = random.nextBoolean() ? Bytes.EMPTY : Bytes.ofLong(random.nextLong());
                rows.put(key, value);
                expected.put(key, value);
            } else {
                rows.delete(key);
                expected.remove(key);
            }
            Bytes from = anyKey();
            Bytes to = anyKey();
            int limit = 1 + random.nextInt(KEYS / 2);
            assertThat(rows.get(from)).isEqualTo(expected.get(from));
            assertThat(scan(rows, from, to, limit))
                    .isEqualTo(expected.tailMap(from).entrySet().stream()
                            .filter(row -> row.getKey().compareTo(to) < 0)
                            .limit(limit)
                            .toList());
        }
    }

    @Test
    void readsAndScansMatchASortedMapInEveryStageOfAFlush() throws IOException {
        try (DiskFacts disk = open("store", null)) {
            BufferedFacts facts = new BufferedFacts(disk);
            for (int round = 0; round < 30; round++) {
                changeAndCompare(facts.rows());
                facts.freeze();
                changeAndCompare(facts.rows());
                facts.flush();
            }
        }
    }

    @Test
    void checkpointHasExactlyTheRowsAtTheFreeze() throws IOException {
        try (DiskFacts disk = open("store", null)) {
            BufferedFacts facts = new BufferedFacts(disk);
            changeAndCompare(facts.rows());
            Map<Bytes, Bytes> frozen = new TreeMap<>(expected);
            facts.freeze();
            changeAndCompare(facts.rows());
            facts.flush();

            try (DiskFacts copy = open("copy", disk.checkpoint(directory.resolve("checkpoint"), 1, 1, new byte[1]))) {
                copy.forget(new Horizon(9, 9));
                assertThat(copy.reclaim()).isFalse();
                copy.clear();

                assertThat(scan(copy.rows(), Bytes.EMPTY, RowStore.END, KEYS))
                        .isNotEmpty()
                        .isEqualTo(List.copyOf(frozen.entrySet()));
            }
        }
    }

    @Test
    void rowsCountTowardsTheBufferUntilTheyAreDeletedOrFlushed() throws IOException {
        try (DiskFacts disk = open("store", null)) {
            BufferedFacts facts = new BufferedFacts(disk);
            Bytes key = anyKey();
            facts.rows().put(key, Bytes.of(new byte[1_000]));
            facts.rows().delete(key);
            assertThat(facts.totalBytes()).isZero();

            facts.rows().put(key, Bytes.of(new byte[1_000]));
            assertThat(facts.currentBytes()).isGreaterThan(1_000);
            facts.freeze();
            assertThat(facts.totalBytes()).isGreaterThan(1_000);
            facts.flush();
            assertThat(facts.totalBytes()).isZero();
        }
    }
}
