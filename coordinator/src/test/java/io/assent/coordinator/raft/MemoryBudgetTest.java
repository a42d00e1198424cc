package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.store.DiskFacts;
import io.assent.protocol.SystemTest;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the replicas of a node share its budgets for memory. */
@SystemTest
class MemoryBudgetTest {

    @TempDir
    private Path directory;

    @Test
    void segmentsOfManyGroupsCloseEarlySoThatTheirEntriesCanLeaveTheHeap() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 1, 10, Map.of()).startAll()) {
            LogRecord[] records = IntStream.range(0, 100)
                    .mapToObj(n -> Records.decided(Records.id(0, 1, n)))
                    .toArray(LogRecord[]::new);
            int entryBytes = LogRecordCodec.encode(List.of(records)).length;
            for (int bytes = 0; bytes < 1024 * 1024; bytes += entryBytes) {
                cluster.commit(0, records);
            }

            try (Stream<Path> files = Files.walk(cluster.dataDir(1).resolve("raft"))) {
                assertThat(files.filter(file -> file.getFileName().toString().matches("log_\\d+-\\d+")))
                        .hasSizeGreaterThanOrEqualTo(2);
            }
        }
    }

    @Test
    void shareOfTheBufferShrinksWhenGroupsAreAddedAndTheCacheIsShared() {
        AtomicInteger groups = new AtomicInteger(1);
        StoreSettings settings = StoreSettings.of(
                TestTopology.of("n1", directory, List.of(), List.of()), LogCluster.properties(Map.of()), groups::get);
        long whole = settings.bufferBytes();
        DiskFacts.Settings first = settings.forDisk(failure -> {});

        groups.set(8);

        assertThat(settings.bufferBytes()).isEqualTo(whole / 8);
        assertThat(settings.forDisk(failure -> {}).cache()).isSameAs(first.cache());
    }
}
