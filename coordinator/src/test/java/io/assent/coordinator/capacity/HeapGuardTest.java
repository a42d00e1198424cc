package io.assent.coordinator.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests when {@link HeapGuard} requests a garbage collection and reports that live data has nearly filled the heap. The
 * tests use a simulated heap of 1,000 bytes and a manual clock.
 */
class HeapGuardTest {

    private long live;
    private long garbage;
    private long now;
    private int collections;
    private final HeapGuard guard = new HeapGuard(new ScriptedHeap(), () -> now);

    /** A collection takes a second. */
    private final class ScriptedHeap implements Heap {
        @Override
        public long capacity() {
            return 1_000;
        }

        @Override
        public long size() {
            return 1_000;
        }

        @Override
        public long survivors() {
            return live + garbage;
        }

        @Override
        public long collect() {
            collections++;
            garbage = 0;
            now += Duration.ofSeconds(1).toNanos();
            return live;
        }
    }

    private boolean isShortAfter(int seconds, long liveBytes, long garbageBytes) {
        now += Duration.ofSeconds(seconds).toNanos();
        live = liveBytes;
        garbage = garbageBytes;
        return guard.check();
    }

    @Test
    void requestsNoCollectionBelowTheLimit() {
        assertThat(isShortAfter(0, 100, 750)).isFalse();
        assertThat(collections).isZero();
    }

    @Test
    void reportsNoShortageWhenTheHeapIsFullOfGarbage() {
        assertThat(isShortAfter(0, 100, 890)).isFalse();
    }

    @Test
    void aHeapJustBelowTheLimitIsCollectedAgainOnlyAfterItHasGrown() {
        assertThat(isShortAfter(0, 845, 10)).isFalse();
        assertThat(isShortAfter(600, 845, 40)).isFalse();
        assertThat(collections).isEqualTo(1);

        assertThat(isShortAfter(0, 900, 0)).isTrue();
    }

    @Test
    void aShortageStartsAbove85PercentLiveDataAndEndsOnlyAt75Percent() {
        assertThat(isShortAfter(0, 860, 0)).isTrue();
        assertThat(isShortAfter(60, 760, 100)).isTrue();
        assertThat(isShortAfter(0, 750, 0)).isFalse();
        assertThat(isShortAfter(0, 840, 0)).isFalse();
        assertThat(isShortAfter(0, 860, 0)).isTrue();
    }

    @Test
    void waits30SecondsBetweenCollectionsAndThenDetectsTheEndOfAShortage() {
        assertThat(isShortAfter(0, 900, 0)).isTrue();
        assertThat(isShortAfter(29, 100, 800)).isTrue();
        assertThat(collections).isEqualTo(1);

        assertThat(isShortAfter(1, 100, 800)).isFalse();
    }

    private void fill(long liveBytes, long garbageBytes) {
        now += Duration.ofSeconds(1).toNanos();
        live = liveBytes;
        garbage = garbageBytes;
    }

    @Test
    void requestsFitUpTo95PercentWithoutACollection() {
        fill(500, 200);

        assertThat(guard.fits(250)).isTrue();
        assertThat(collections).isZero();
    }

    @Test
    void garbageDoesNotKeepARequestOut() {
        fill(500, 400);

        assertThat(guard.fits(250)).isTrue();
        assertThat(guard.isAtMost(50)).isTrue();
        assertThat(guard.hasLackedRoom()).isFalse();
    }

    @Test
    void garbageDoesNotKeepARequestOutSoonAfterACollection() {
        fill(500, 400);
        assertThat(guard.isAtMost(60)).isTrue();

        fill(500, 200);

        assertThat(guard.isAtMost(60)).isTrue();
    }

    @Test
    void liveDataJustBelowALimitCausesNoSeriesOfCollections() {
        fill(590, 400);
        assertThat(guard.isAtMost(60)).isTrue();

        fill(590, 20);

        assertThat(guard.isAtMost(60)).isFalse();
        assertThat(collections).isEqualTo(1);
    }

    @Test
    void requestsThatDoNotFitShareOneCollection() {
        fill(800, 0);

        assertThat(guard.fits(151)).isFalse();
        assertThat(guard.isAtMost(79)).isFalse();
        assertThat(guard.fits(150)).isTrue();
        assertThat(collections).isEqualTo(1);
        assertThat(guard.hasLackedRoom()).isTrue();

        now += Duration.ofSeconds(2).toNanos();
        assertThat(guard.hasLackedRoom()).isFalse();
    }
}
