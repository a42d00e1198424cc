package io.assent.coordinator.search;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that paging returns each result once, newest first, regardless of the order of the input. */
class NewestResultsTest {

    /** Returns ascending positions, two for each millisecond. */
    private static List<Position> positions(int count) {
        return LongStream.range(0, count)
                .mapToObj(number -> new Position(1_000 + number / 2, SampleTransactions.id(number)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    @Test
    void pagesFollowEachOtherWithoutGapsOrRepetition() {
        List<Position> all = positions(1_003);
        List<Position> expected = all.reversed().stream().toList();
        Collections.shuffle(all, new Random(4711));

        List<Position> seen = new ArrayList<>();
        NewestResults<Position> page = new NewestResults<>(100, null);
        for (int pages = 1; ; pages++) {
            for (Position position : all) {
                page.offer(position, () -> position);
                page.offer(position, () -> position);
            }
            seen.addAll(page.newestFirst());
            assertThat(page.hasMore()).isEqualTo(pages <= 10);
            if (!page.hasMore()) {
                break;
            }
            page = new NewestResults<>(100, seen.getLast());
        }

        assertThat(seen).isEqualTo(expected);
    }

    @Test
    void doesNotLoadResultsThatAreTooOldForThePage() {
        AtomicInteger looks = new AtomicInteger();
        NewestResults<Position> newest = new NewestResults<>(10, null);

        positions(1_000)
                .reversed()
                .forEach(position -> newest.offer(position, () -> {
                    looks.incrementAndGet();
                    return position;
                }));

        assertThat(looks).hasValue(11);
    }

    @Test
    void reservesMemoryForOnePageHoweverManyResultsPassThroughIt() {
        AtomicLong reserved = new AtomicLong();
        NewestResults<Position> newest = new NewestResults<>(10, null, position -> 100, reserved::addAndGet);

        positions(1_000).forEach(position -> newest.offer(position, () -> position));

        assertThat(reserved).hasValue(1_000);
    }
}
