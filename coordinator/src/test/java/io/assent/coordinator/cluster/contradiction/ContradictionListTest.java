package io.assent.coordinator.cluster.contradiction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.api.ContradictionsView;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the limits of a node's list of contradictions. */
@Tag("L15")
class ContradictionListTest {

    private static final long START = 1_769_860_800_000L;

    private final SteadyClock clock = mock();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final ContradictionList list =
            new ContradictionList(new NodeProperties("n1", Path.of("data")), clock, meters);

    @BeforeEach
    void setClock() {
        when(clock.millis()).thenReturn(START);
    }

    private double gaugeAt(long millis) {
        when(clock.millis()).thenReturn(millis);
        return meters.get("assent.contradictions").gauge().value();
    }

    @Test
    void repeatedContradictionCountsOnceAndEndsADayAfterItsLastOccurrence() {
        long day = ContradictionList.RETENTION.toMillis();
        list.addFatal("n2", "The leader lacks entries.");
        assertThat(gaugeAt(START + 1_000)).isEqualTo(1);

        list.addFatal("n2", "The leader lacks entries.");

        assertThat(gaugeAt(START + day)).isEqualTo(1);
        assertThat(gaugeAt(START + 1_000 + day)).isZero();
    }

    @Test
    void fullListDropsItsOldestEntry() {
        IntStream.rangeClosed(0, ContradictionList.MAX_ENTRIES).forEach(number -> list.addFatal("n" + number, "Lost."));

        assertThat(list.entries())
                .extracting(ContradictionsView.Entry::node)
                .hasSize(ContradictionList.MAX_ENTRIES)
                .doesNotContain("n0");
    }
}
