package io.assent.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests how a timeline counts events and finds the longest gap between them in a time window. */
class TimelineTest {

    private static Timeline of(long... moments) {
        Timeline timeline = new Timeline();
        LongStream.of(moments).forEach(timeline::add);
        return timeline;
    }

    @Test
    void findsTheLongestGapBetweenConsecutiveEvents() {
        assertThat(of(0, 10, 90, 100).longestGap(0, 100)).isEqualTo(80);
    }

    @Test
    void findsTheLongestGapWhenEventsAreAddedOutOfOrder() {
        assertThat(of(90, 100, 0, 10).longestGap(0, 100)).isEqualTo(80);
    }

    @Test
    void countsAGapAtTheStartOrEndOfTheWindow() {
        assertThat(of(70, 80, 90, 100).longestGap(0, 100)).isEqualTo(70);
        assertThat(of(5, 10).longestGap(0, 100)).isEqualTo(90);
        assertThat(of().longestGap(0, 100)).isEqualTo(100);
    }

    @Test
    void ignoresEventsOutsideTheWindow() {
        Timeline timeline = of(-50, 20, 120);

        assertThat(timeline.longestGap(0, 100)).isEqualTo(80);
        assertThat(timeline.countBetween(0, 100)).isEqualTo(1);
        assertThat(timeline.firstFrom(0)).hasValue(20);
        assertThat(timeline.firstFrom(121)).isEmpty();
    }

    @Test
    void computesGapsAndCountsCorrectlyWhenTheClockOverflows() {
        long begin = Long.MAX_VALUE - 10;

        assertThat(of(begin + 5, begin + 90).longestGap(begin, begin + 100)).isEqualTo(85);
        assertThat(of(begin + 5, begin + 90).countBetween(begin, begin + 100)).isEqualTo(2);
    }

    @Test
    void measuresTheFullLengthOfAGapThatCrossesTheEdgeOfTheWindow() {
        Timeline events = new Timeline();
        for (long moment : new long[] {100, 900, 910, 950, 960, 1_060}) {
            events.add(moment);
        }

        assertThat(events.longestGapTouching(890, 920)).hasValue(800);
        assertThat(events.longestGapTouching(905, 955)).hasValue(40);
        assertThat(events.longestGapTouching(905, 970)).hasValue(100);
        assertThat(events.longestGapTouching(2_000, 3_000)).hasValue(1_940);
        assertThat(events.longestGapTouching(0, 50)).isEmpty();
    }
}
